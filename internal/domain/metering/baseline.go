package metering

import (
	"slices"

	"dormouse/codec/series"
)

// Baseline finds the reading from which a Meter must be given the readings of a total. The last reading before the
// first period is not enough, because it may be a glitch, or follow a reset that a false jump will undo. A reading
// that lies between a lower and a higher one is never a glitch, and a reset is forgotten after jumpMemory changes. The
// search therefore ends after jumpMemory consecutive rises between such readings.
//
// The zero Baseline is ready. It takes the readings up to the start of the first period, in the reverse of the order
// in which a Meter takes them.
type Baseline struct {
	last       reading // the oldest valid reading so far
	lastTime   int64   // the time of the oldest reading so far, even if that is invalid
	hasLast    bool
	hasTime    bool
	hasChanged bool // the valid readings so far are not all equal
	rises      int  // the number of consecutive rises that follow last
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
		b.hasChanged = true
		if b.rises++; r.amount.Compare(b.last.amount) > 0 {
			b.rises = 0
		}
		if b.rises == jumpMemory+2 { // the first and the last reading of these rises may be glitches
			return true
		}
	}
	b.last, b.hasLast = r, true
	return false
}

// Time returns the time of the first reading that the Meter needs. It reports false if there was no valid reading.
func (b *Baseline) Time() (at int64, found bool) { return b.last.at, b.hasLast }

// IsConstant reports whether there were valid readings, and all of them were equal.
func (b *Baseline) IsConstant() bool { return b.hasLast && !b.hasChanged }

// MayBeStuck reports whether the total stood still in all readings so far, and then rose in the periods that have the
// given results. The meter may then have been stuck at a wrong value, which only older readings can show.
func (b *Baseline) MayBeStuck(results []Result) bool {
	return b.IsConstant() && slices.ContainsFunc(results, func(r Result) bool {
		return !r.Value.IsZero() || !r.Unallocated.IsZero()
	})
}
