package decoder

import "dormouse/internal/domain/metering"

// SinceLastGap shortens the stored readings of a counter, which are sorted oldest first, so that no increase spans a
// gap. It returns the readings from the last such increase on. As in a running alarm rule, a decrease across a gap is
// kept, because it may be a glitch.
//
// The reporting period is not stored with the readings, so the shortest interval between them is taken for it. If
// there is only one interval, the period is unknown, and that interval counts as a gap.
func SinceLastGap(readings []metering.CounterReading) []metering.CounterReading {
	var period int64
	for i := 1; i < len(readings); i++ {
		if step := readings[i].At - readings[i-1].At; period == 0 || step < period {
			period = step
		}
	}
	for i := len(readings) - 1; i > 0; i-- {
		before, after := readings[i-1], readings[i]
		if after.Total > before.Total && (len(readings) == 2 || isGap(after.At-before.At, period)) {
			return readings[i:]
		}
	}
	return readings
}
