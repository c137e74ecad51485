package metering

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/counter"
	"dormouse/internal/reading"
)

const (
	// maxDelay is the age on arrival from which a reading is taken to come from a clock that shows the wrong year.
	maxDelay = 360 * dayMillis
	// minStandstill is the number of consecutive readings with one timestamp from which the device's clock is taken to
	// stand still. Two such readings are a value and its correction.
	minStandstill = 3
)

// Reading is one stored value of a series.
type Reading struct {
	at          int64 // the time for which the reading counts
	stored      int64 // the time under which it is stored
	amount      Amount
	approximate float64 // the amount, for comparisons with the meter's pattern
	valid       bool    // false if the device has marked the value as invalid
	disputed    bool    // the device has sent another value for the same time, and it is unknown which came last
}

// NewReading returns the reading of a measurement that is stored under the given time. If that is the time of its
// arrival, deviceTime is the device's own timestamp, and otherwise 0.
func NewReading(stored, deviceTime int64, value series.Number) Reading {
	r := Reading{at: stored, stored: stored, approximate: value.Float64()}
	if deviceTime != 0 && stored-deviceTime < maxDelay && reading.Trusted(time.UnixMilli(deviceTime), time.UnixMilli(stored)) {
		r.at = deviceTime
	}
	r.amount, r.valid = amountOf(value, r.approximate)
	r.valid = r.valid && !isErrorCode(r.approximate)
	return r
}

// Time returns the time for which the reading counts, unless other readings show that the device's clock stands still.
func (r *Reading) Time() int64 { return r.at }

// isMoved reports whether the reading counts for another time than that under which it is stored.
func (r *Reading) isMoved() bool { return r.at != r.stored }

// isErrorCode reports whether a value is a limit of the 32-bit integers, which may be scaled by up to four decimal places.
func isErrorCode(value float64) bool {
	if value = math.Abs(value); value < math.MaxInt32/10_000 {
		return false
	}
	for value < math.MaxInt32/2 {
		value *= 10
	}
	return counter.IsMarker(math.Round(value))
}

// inTimeOrder takes readings in the order of the store, sorts them by the times for which they count, and keeps only
// the last reading for each time. It reuses their memory. See Meter.OwnFrom for the argument ownFrom.
func inTimeOrder(readings []Reading, ownFrom int64) []Reading {
	if slices.ContainsFunc(readings, func(r Reading) bool { return r.isMoved() }) {
		distrustStoppedClock(readings)
		for i := 1; i < len(readings); i++ {
			if r := &readings[i]; !r.isMoved() && r.stored == readings[i-1].stored { // a correction of the stored measurement
				r.at = readings[i-1].at
			}
		}
		slices.SortStableFunc(readings, func(a, b Reading) int { return cmp.Compare(a.at, b.at) })
	}
	kept := readings[:0]
	for _, r := range readings {
		if last := len(kept) - 1; last >= 0 && kept[last].at == r.at {
			kept[last] = newerOf(kept[last], r, ownFrom)
		} else {
			kept = append(kept, r)
		}
	}
	return kept
}

// distrustStoppedClock makes consecutive readings count for their arrival if their value changes while their timestamp
// does not.
func distrustStoppedClock(readings []Reading) {
	for len(readings) > 0 {
		count, changes := 1, false
		for ; count < len(readings) && readings[0].isMoved() && readings[count].at == readings[0].at; count++ {
			changes = changes || readings[count].amount != readings[0].amount
		}
		for i := 0; i < count && changes && count >= minStandstill; i++ {
			readings[i].at = readings[i].stored
		}
		readings = readings[count:]
	}
}

// newerOf chooses between two readings for the same time, of which b follows a in the store. If only one of them is
// stored under its arrival, the store does not show which came last. A user's reading then wins over the device's.
func newerOf(a, b Reading, ownFrom int64) Reading {
	if a.isMoved() == b.isMoved() {
		b.disputed = a.disputed
		return b
	}
	if a.isMoved() {
		a, b = b, a
	}
	if ownFrom == 0 || a.at < ownFrom || !b.valid {
		return a
	}
	b.disputed = a.valid && a.amount != b.amount
	return b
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
