package metering

import "dormouse/codec/series"

// Baseline finds the reading from which a Meter must be given the readings of a total. The last reading before the
// first period is not enough, because it may be a glitch. A reading that lies between a lower and a higher one is
// never a glitch, so the readings before it cannot change the results.
//
// The zero Baseline is ready. It takes the readings up to the start of the first period, in the reverse of the order
// in which a Meter takes them.
type Baseline struct {
	last         reading // the oldest valid reading so far
	lastTime     int64   // the time of the oldest reading so far, even if that is invalid
	hasLast      bool
	hasTime      bool
	lastWasLower bool // the amount of last is lower than the next different amount
}

// Add processes the next older reading, and reports whether the search is finished.
func (b *Baseline) Add(at int64, value series.Number) (finished bool) {
	if b.hasTime && at == b.lastTime { // a reading that was stored later has replaced this one
		return false
	}
	b.lastTime, b.hasTime = at, true
	r := newReading(at, value)
	if !r.valid {
		return false
	}
	if b.hasLast && r.amount != b.last.amount {
		isLower := r.amount.Compare(b.last.amount) < 0
		if isLower && b.lastWasLower {
			return true
		}
		b.lastWasLower = isLower
	}
	b.last, b.hasLast = r, true
	return false
}

// Time returns the time of the first reading that the Meter needs. It reports false if there was no valid reading.
func (b *Baseline) Time() (at int64, found bool) { return b.last.at, b.hasLast }
