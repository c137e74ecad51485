package metering

import (
	"math"
	"slices"
	"time"
)

// Sample is one reading of a series whose kind is to be guessed.
type Sample struct {
	At    int64
	Value float64
}

// Guess infers the kind and the interval of a series from some consecutive readings of one device, oldest first.
// The interval is 0 unless the usual time between two readings is close to a valid interval.
//
// A total rises much more often than it falls, and neither falls back to a usual value of 0 nor keeps starting again.
// Interval readings fall repeatedly, and either are mostly 0, or fall often and vary noticeably. The kind is "" for all
// other readings, because a total that stands still, with or without some glitches, looks like a steady consumption.
func Guess(samples []Sample) (kind Kind, interval time.Duration) {
	var zeros int
	var pauses []time.Duration
	for i := 1; i < len(samples); i++ {
		before, after := samples[i-1], samples[i]
		pauses = append(pauses, time.Duration(after.At-before.At)*time.Millisecond)
		if after.Value == 0 {
			zeros++
		}
	}
	rises, falls := countChanges(samples)
	switch isMostlyZero := 2*zeros > len(pauses); {
	case rises >= 2 && rises > 3*falls && (falls == 0 || !isMostlyZero):
		if countRestarts(samples) < 3 { // a counter that starts again each day is of neither kind
			kind = Total
		}
	case falls >= 3 && (isMostlyZero || 10*falls >= len(pauses) && fallsNoticeably(samples)) && !fallsOnlyToZero(samples):
		if falls <= 10 || falls <= 5*rises { // the level of a tank falls nearly all the time
			kind = Interval
		}
	}
	if len(pauses) > 0 {
		slices.Sort(pauses)
		interval = nearestInterval(pauses[(len(pauses)-1)/2])
	}
	return kind, interval
}

// Accumulates reports whether the readings clearly grow between their falls. Whatever their kind is, adding them up as
// interval readings would count the same consumption many times.
func Accumulates(samples []Sample) bool {
	rises, falls := countChanges(samples)
	return rises >= 10 && rises > 3*falls
}

// countChanges counts the readings that are higher, and those that are lower, than the reading before them.
func countChanges(samples []Sample) (rises, falls int) {
	for i := 1; i < len(samples); i++ {
		if samples[i].Value > samples[i-1].Value {
			rises++
		} else if samples[i].Value < samples[i-1].Value {
			falls++
		}
	}
	return rises, falls
}

// fallsOnlyToZero reports whether the readings clearly never fall except to 0. That is true of a counter that starts
// again each day, and of a total with many false zeros.
func fallsOnlyToZero(samples []Sample) bool {
	const enough = 5
	var steps, adjacentSteps int // from one reading other than 0 to the next one, and those with no 0 between them
	var previous float64
	hasRisen := false
	hasRestarted := false
	for i, s := range samples {
		if s.Value == 0 {
			continue
		}
		if previous != 0 {
			isAdjacent := samples[i-1].Value != 0
			if s.Value < previous && isAdjacent {
				return false
			}
			steps++
			if isAdjacent {
				adjacentSteps++
			}
			hasRisen = hasRisen || s.Value > previous
			hasRestarted = hasRestarted || s.Value < previous
		}
		previous = s.Value
	}
	return adjacentSteps >= enough || steps >= enough && hasRisen && !hasRestarted
}

// countRestarts counts the falls to less than half, from which the readings rise without regaining the previous level.
func countRestarts(samples []Sample) (restarts int) {
	for i := 1; i+1 < len(samples); i++ {
		before := samples[i-1].Value
		low := samples[i].Value
		if low >= before/2 {
			continue
		}
		for i+1 < len(samples) && samples[i+1].Value == low {
			i++
		}
		if i+1 < len(samples) && low < samples[i+1].Value && samples[i+1].Value < before {
			restarts++
		}
	}
	return restarts
}

// fallsNoticeably reports whether a reading is at least 1 % below the one before it. It skips zeros, which are the usual
// glitch of a total.
func fallsNoticeably(samples []Sample) bool {
	var previous float64
	for _, s := range samples {
		if s.Value == 0 {
			continue
		}
		if previous != 0 && previous-s.Value >= math.Abs(previous)/100 {
			return true
		}
		previous = s.Value
	}
	return false
}

// HighLevel returns the value that nine tenths of the samples do not exceed, or 0 if there are no samples.
func HighLevel(samples []Sample) float64 {
	if len(samples) == 0 {
		return 0
	}
	values := make([]float64, len(samples))
	for i, s := range samples {
		values[i] = s.Value
	}
	slices.Sort(values)
	return values[len(values)*9/10]
}

// usualIntervals lists the intervals that Guess can return.
var usualIntervals = []time.Duration{
	time.Second, 2 * time.Second, 5 * time.Second, 10 * time.Second, 15 * time.Second, 20 * time.Second,
	30 * time.Second, time.Minute, 2 * time.Minute, 3 * time.Minute, 4 * time.Minute, 5 * time.Minute, 6 * time.Minute,
	10 * time.Minute, 12 * time.Minute, 15 * time.Minute, 20 * time.Minute, 30 * time.Minute, time.Hour, Day,
}

// nearestInterval returns the usual interval that differs from d by at most 5 %, or 0 if there is none.
func nearestInterval(d time.Duration) time.Duration {
	for _, usual := range usualIntervals {
		if (d - usual).Abs() <= usual/20 {
			return usual
		}
	}
	return 0
}

// looksLikeTotals reports whether readings that were queried as intervals are evidently a running total, whose sum
// would count the same consumption many times. A short series must also begin far from 0, unlike a rising demand.
func (m *Meter) looksLikeTotals() bool {
	var rises, falls int
	for i := 1; i < len(m.Readings); i++ {
		change := m.Readings[i].approximate - m.Readings[i-1].approximate
		if change > 0 {
			rises++
		} else if change < 0 {
			falls++
		}
	}
	if rises < max(10, 50*falls) {
		return false
	}
	return rises >= 100 || m.Readings[len(m.Readings)-1].approximate < 2*m.Readings[0].approximate
}
