package metering

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/reading"
)

// minStandstill is the number of consecutive readings with one timestamp from which the device's clock is taken to
// stand still. Two such readings are a value and its correction.
const minStandstill = 3

// Reading is one stored value of a series.
type Reading struct {
	at          int64 // the time for which the reading counts
	stored      int64 // the time under which it is stored
	amount      Amount
	approximate float64 // the amount, for comparisons with the meter's pattern
	valid       bool    // false if the device has marked the value as invalid
	disputed    bool    // other readings contradict the value, and it is unknown which are right
	corrects    bool    // the reading replaces one that is stored under its arrival
}

// NewReading returns the reading of a measurement that is stored under the given time. If that is the time of its
// arrival, deviceTime is the device's own timestamp, and otherwise 0.
func NewReading(stored, deviceTime int64, value series.Number) (r Reading) {
	r.Set(stored, deviceTime, value)
	return r
}

// Set makes a zero Reading the result of [NewReading]. For many readings, that is much faster than copying each.
func (r *Reading) Set(stored, deviceTime int64, value series.Number) {
	r.at = stored
	r.stored = stored
	r.approximate = value.Float64()
	isThisYear := stored-deviceTime < reading.MaxDelay.Milliseconds()
	if deviceTime != 0 && isThisYear && reading.Trusted(time.UnixMilli(deviceTime), time.UnixMilli(stored)) {
		r.at = deviceTime
	}
	r.amount, r.valid = amountOf(value, r.approximate)
	r.valid = r.valid && !isErrorCode(r.approximate)
}

// Time returns the time for which the reading counts, unless other readings show that the device's clock stands still.
func (r *Reading) Time() int64 { return r.at }

// isMoved reports whether the reading counts for another time than that under which it is stored.
func (r *Reading) isMoved() bool { return r.at != r.stored }

// isErrorCode reports whether a value is a limit of the 32-bit integers, which may be scaled by up to four decimal places.
func isErrorCode(value float64) bool {
	value = math.Abs(value)
	if value < math.MaxInt32/10_000 {
		return false
	}
	for value < math.MaxInt32/2 {
		value *= 10
	}
	return IsMarker(math.Round(value))
}

// inTimeOrder takes readings in the order of the store, sorts them by the times for which they count, and keeps only
// the last reading for each time. It reuses their memory. See Meter.OwnFrom for the argument ownFrom.
func inTimeOrder(readings []Reading, ownFrom int64) []Reading {
	if areOrdinary(readings) {
		return readings
	}
	if slices.ContainsFunc(readings, func(r Reading) bool { return r.isMoved() }) {
		distrustStoppedClock(readings)
		for i := 1; i < len(readings); i++ {
			if r := &readings[i]; !r.isMoved() && r.stored == readings[i-1].stored { // a correction of the stored measurement
				r.at = readings[i-1].at
				r.corrects = true
			}
		}
		slices.SortStableFunc(readings, func(a, b Reading) int { return cmp.Compare(a.at, b.at) })
	}
	kept := readings[:0]
	followsPack := false
	for same := firstInstant(readings); len(same) > 0; {
		readings = readings[len(same):]
		next := firstInstant(readings)
		newest := same[0]
		if len(same) > 1 {
			newest = newestOf(same, ownFrom, followsPack || looksPacked(next))
		}
		followsPack = looksPacked(same)
		kept = append(kept, newest)
		same = next
	}
	return kept
}

// areOrdinary reports whether each reading counts for the time under which it is stored, and no two have the same time.
func areOrdinary(readings []Reading) bool {
	previous := int64(math.MinInt64)
	for i := range readings {
		r := &readings[i]
		if r.isMoved() || r.at == previous {
			return false
		}
		previous = r.at
	}
	return true
}

// distrustStoppedClock makes consecutive readings count for their arrival if their value changes while their timestamp
// does not.
func distrustStoppedClock(readings []Reading) {
	for len(readings) > 0 {
		count := 1
		changes := false
		for ; count < len(readings) && readings[0].isMoved() && readings[count].at == readings[0].at; count++ {
			changes = changes || readings[count].amount != readings[0].amount
		}
		for i := 0; i < count && changes && count >= minStandstill; i++ {
			readings[i].at = readings[i].stored
		}
		readings = readings[count:]
	}
}

// firstInstant returns the leading readings that count for the same time.
func firstInstant(readings []Reading) []Reading {
	count := 0
	for count < len(readings) && readings[count].at == readings[0].at {
		count++
	}
	return readings[:count]
}

// looksPacked reports whether there are readings, and none of them has arrived alone.
func looksPacked(same []Reading) bool {
	return len(same) > 0 && !slices.ContainsFunc(same, func(r Reading) bool { return r.isMoved() })
}

// newestOf chooses among readings for the same time, which are in the order of the store. If only some of them are
// stored under their arrival, the store does not show which came last. A user's reading then wins over the device's,
// and the result is disputed unless exactly one side appears to be a user's.
func newestOf(same []Reading, ownFrom int64, isNextToPack bool) Reading {
	var moved, dated Reading
	datedCount := 0
	for _, r := range same {
		if r.isMoved() {
			moved = r
		} else {
			dated = r
			datedCount++
		}
	}
	differ := dated.valid && dated.amount != moved.amount
	switch {
	case datedCount == 0:
		return moved
	case !moved.valid:
		return dated
	case moved.corrects, ownFrom != 0 && dated.at >= ownFrom:
		moved.disputed = differ
		return moved
	}
	isLatestPost := dated.at == ownFrom-1
	dated.disputed = differ && isNextToPack && datedCount == 1 && !isLatestPost
	return dated
}

// SamplesOf returns the valid readings at the times for which they count. It takes the readings in the order of the
// store, and overwrites them.
func SamplesOf(readings []Reading) (samples []Sample) {
	for _, r := range inTimeOrder(readings, 0) {
		if r.valid {
			samples = append(samples, Sample{r.at, r.approximate})
		}
	}
	return samples
}
