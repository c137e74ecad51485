package fleetseries

import (
	"cmp"
	"math"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
)

// These constants control how long a sensor's last value is carried forward into chart buckets in which the
// sensor reported nothing. Without carrying values forward, the chart would jump depending on which
// queue-mode devices happen to report.
//
// A value is carried forward for twice the time since the sensor's previous value, and for at least minHold.
// A time longer than maxPause is considered an outage, and is not used to predict when the next value
// arrives.
const (
	minHold  = int64(2 * time.Hour / time.Millisecond)
	maxPause = int64(25 * time.Hour / time.Millisecond)

	// Lookback is how far before the start of a time range, in milliseconds, values must be read to
	// determine which values are carried forward into the range.
	Lookback = 3 * maxPause
)

// Track adds the values of one sensor to a [Part], the partial result for a chart. First call Recall with the
// values from before the chart's time range, newest first. Then call Add with the values within the range,
// oldest first. Finally call Close.
type Track struct {
	request *Request
	part    *Part
	unit    string
	band    *Band // nil until the sensor contributes to a bucket
	profile Profile
	weights [maxPeriods]int // the number of buckets behind each mean in profile

	bucket int  // the index of the current bucket
	cell   Cell // the values in the current bucket

	added  int64      // the number of values within the range
	recent [2]float64 // the last two values within the range

	hasLast bool
	last    series.Number
	lastAt  int64
	pause   int64 // the gap between the last two values, in ms; 0 if unknown
}

// trackKey identifies a sensor within a Part by its device, its instance and its unit.
type trackKey struct {
	SensorID
	symbol string // the symbol of the sensor's unit
}

// NewTrack returns a Track that adds one sensor's values to the partial chart result p. If the sensor already
// has an open Track, NewTrack returns that Track, even if it was created with a different spelling of the
// same unit.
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

// Recall records a sensor value from before the chart's time range, which may be carried forward to fill the
// first buckets. Values must be passed newest first.
func (t *Track) Recall(at int64, v series.Number) {
	switch {
	case !t.hasLast:
		t.hasLast = true
		t.last = v
		t.lastAt = at
	case t.pause == 0:
		t.pause = t.lastAt - at
	}
}

// Recalled reports whether Recall has received enough values, so that no older value needs to be read.
func (t *Track) Recalled() bool { return t.pause > 0 }

// Add records a sensor value within the chart's time range. Values must be passed oldest first. If several
// values have the same time, the one passed last is used to fill the empty buckets that follow.
func (t *Track) Add(at int64, v series.Number) error {
	for at >= t.request.Edges[t.bucket+1] {
		if err := t.closeBucket(); err != nil {
			return err
		}
	}
	t.addToNoise(v.Float64())
	c := &t.cell
	c.Values++
	if c.Values == 1 {
		c.Min = v
		c.Mean = v.Float64()
		c.Max = v
		c.Sensors = 1
	} else {
		c.widen(v, v)
		c.Mean = weightedMean(c.Mean, v.Float64(), 1/float64(c.Values))
	}
	if t.hasLast && at > t.lastAt {
		t.pause = at - t.lastAt
	}
	t.hasLast = true
	t.last = v
	t.lastAt = at
	return nil
}

func (t *Track) addToNoise(v float64) {
	t.added++
	if t.added >= valuesForNoise {
		bend := min(math.Abs(t.recent[0]/4-t.recent[1]/2+v/4), math.MaxFloat64)
		t.profile.Noise += (bend - t.profile.Noise) / float64(t.added-valuesForNoise+1)
	}
	t.recent = [2]float64{t.recent[1], v}
}

// Close adds the sensor's remaining buckets and its Profile to the Part. Calling Close again does
// nothing.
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

// holdsAt reports whether the sensor's last value is recent enough to fill an empty time bucket that begins
// at start.
func (t *Track) holdsAt(start int64) bool {
	hold := minHold
	if t.pause <= maxPause {
		hold = max(hold, 2*t.pause)
	}
	return t.hasLast && t.request.HoldUntil > 0 && start <= t.request.HoldUntil && start < t.lastAt+hold
}

// closeBucket adds the sensor's values in the current time bucket to the aggregate of all sensors, and
// advances to the next bucket. If the bucket is empty, it adds the sensor's last value instead, provided that
// the value is recent enough to be carried forward.
func (t *Track) closeBucket() (err error) {
	bucket := t.bucket
	cell := t.cell
	t.bucket = bucket + 1
	t.cell = Cell{}
	if cell.Values == 0 {
		if !t.holdsAt(t.request.Edges[bucket]) {
			return nil
		}
		cell = Cell{Min: t.last, Max: t.last, Mean: t.last.Float64(), Sensors: 1, Held: 1}
	}
	if t.band == nil {
		t.part.Sensors++
		if t.part.Sensors > maxSensorsPerCall {
			return api.Refuse(api.ErrUnprocessable, "The query exceeds the limit of %d sensors per %d devices. Choose fewer devices, or a single object instance.", maxSensorsPerCall, devicesPerCall)
		}
		if t.band, err = t.part.band(t.unit, t.request); err != nil {
			return err
		}
	}
	if t.band.Cells == nil { // sensors with this unit are only counted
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
	p.Means[period] = weightedMean(p.Means[period], mean, 1/float64(t.weights[period]))
	p.Counts[period] += values
}
