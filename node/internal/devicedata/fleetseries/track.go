package fleetseries

import (
	"cmp"
	"math"
	"time"

	"dormouse/codec/series"
	"dormouse/node/backend"
)

// A sensor that has no value in a bucket counts there with its last value. Otherwise the band would
// jump with the sleepers that happen to report. The value is held for twice the pause before it,
// and at least for minHold. A pause above maxPause was an outage, and says nothing about the next.
const (
	minHold  = int64(2 * time.Hour / time.Millisecond)
	maxPause = int64(25 * time.Hour / time.Millisecond)

	// Lookback is how far before a range the values lie that decide what is held into it, in ms.
	Lookback = 3 * maxPause
)

// Track adds the values of one sensor to a Part. It first takes the values before the range, newest
// first, with Recall. Then it takes those of the range, oldest first, with Add. Close ends it.
type Track struct {
	request *Request
	part    *Part
	unit    string
	band    *Band // nil until the sensor counts in a bucket
	profile Profile
	weights [maxPeriods]int // how many buckets each mean of the profile has

	bucket int  // the open one
	cell   Cell // its values

	added  int64      // values of the range
	recent [2]float64 // the last two of them

	hasLast bool
	last    series.Number
	lastAt  int64
	pause   int64 // between the last value and the one before it; 0 if there is none
}

// trackKey identifies a sensor among those of all units.
type trackKey struct {
	SensorID
	symbol string // of its unit
}

// NewTrack begins a sensor. If the sensor is open under another spelling of its unit, NewTrack
// returns that track.
func NewTrack(r *Request, p *Part, id SensorID, unit string) *Track {
	unit = cmp.Or(unit, NoUnit)
	key := trackKey{id, series.UnitSymbol(unit)}
	if p.open == nil {
		p.open = map[trackKey]*Track{}
	}
	if p.open[key] == nil {
		p.open[key] = &Track{request: r, part: p, unit: unit, profile: Profile{SensorID: id}}
	}
	return p.open[key]
}

// Recall takes a value from before the range.
func (t *Track) Recall(at int64, v series.Number) {
	switch {
	case !t.hasLast:
		t.hasLast, t.last, t.lastAt = true, v, at
	case t.pause == 0:
		t.pause = t.lastAt - at
	}
}

// Recalled reports that the track needs no older value.
func (t *Track) Recalled() bool { return t.pause > 0 }

// Add takes a value of the range. Of values with the same time, the last one is held.
func (t *Track) Add(at int64, v series.Number) error {
	for at >= t.request.Edges[t.bucket+1] {
		if err := t.closeBucket(); err != nil {
			return err
		}
	}
	t.addToNoise(v.Float64())
	c := &t.cell
	if c.Values++; c.Values == 1 {
		c.Min, c.Mean, c.Max, c.Sensors = v, v.Float64(), v, 1
	} else {
		c.widen(v, v)
		c.Mean = blend(c.Mean, v.Float64(), 1/float64(c.Values))
	}
	if t.hasLast && at > t.lastAt {
		t.pause = at - t.lastAt
	}
	t.hasLast, t.last, t.lastAt = true, v, at
	return nil
}

func (t *Track) addToNoise(v float64) {
	if t.added++; t.added >= valuesForNoise {
		bend := min(math.Abs(t.recent[0]/4-t.recent[1]/2+v/4), math.MaxFloat64)
		t.profile.Noise += (bend - t.profile.Noise) / float64(t.added-valuesForNoise+1)
	}
	t.recent = [2]float64{t.recent[1], v}
}

// Close adds the remaining buckets and the profile to the part. A second call does nothing.
func (t *Track) Close() error {
	key := trackKey{t.profile.SensorID, series.UnitSymbol(t.unit)}
	if t.part.open[key] != t {
		return nil
	}
	delete(t.part.open, key)
	for t.hasLast && t.bucket < t.request.Edges.Buckets() {
		if err := t.closeBucket(); err != nil {
			return err
		}
	}
	if t.band != nil {
		t.band.Profiles = append(t.band.Profiles, t.profile)
	}
	return nil
}

// holdsAt reports whether the last value still counts in a bucket that begins at start.
func (t *Track) holdsAt(start int64) bool {
	hold := minHold
	if t.pause <= maxPause {
		hold = max(hold, 2*t.pause)
	}
	return t.hasLast && t.request.HoldUntil > 0 && start <= t.request.HoldUntil && start < t.lastAt+hold
}

// closeBucket adds the open bucket to the band, and opens the next one.
func (t *Track) closeBucket() (err error) {
	bucket, cell := t.bucket, t.cell
	t.bucket, t.cell = bucket+1, Cell{}
	if cell.Values == 0 {
		if !t.holdsAt(t.request.Edges[bucket]) {
			return nil
		}
		cell = Cell{Min: t.last, Max: t.last, Mean: t.last.Float64(), Sensors: 1, Held: 1}
	}
	if t.band == nil {
		if t.part.Sensors++; t.part.Sensors > maxSensorsPerCall {
			return backend.Refuse(backend.ErrUnprocessable, "More than %d sensors lie on %d devices or fewer. Choose fewer devices, or one instance.", maxSensorsPerCall, devicesPerCall)
		}
		if t.band, err = t.part.band(t.unit, t.request); err != nil {
			return err
		}
	}
	if t.band.Cells == nil { // of this unit the sensors are only counted
		return nil
	}
	t.band.Cells[bucket].merge(&cell)
	t.band.Lowest.replaceIfBeyond(Mark{t.profile.SensorID, cell.Min, bucket}, -1)
	t.band.Highest.replaceIfBeyond(Mark{t.profile.SensorID, cell.Max, bucket}, 1)
	if cell.Held == 0 {
		t.addToProfile(t.request.Edges.periodOf(bucket), cell.Mean, cell.Values)
	}
	return nil
}

func (t *Track) addToProfile(period int, mean float64, values int64) {
	p := &t.profile
	if p.Means == nil {
		p.Means = make([]float64, t.request.Edges.periods())
		p.Counts = make([]int64, len(p.Means))
	}
	t.weights[period]++
	p.Means[period] = blend(p.Means[period], mean, 1/float64(t.weights[period]))
	p.Counts[period] += values
}
