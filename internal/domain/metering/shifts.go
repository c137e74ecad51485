package metering

import (
	"math"
	"slices"
	"sort"
)

// setupTime is the time after a meter's first reading in which a shift of the decimal point is taken for a correction
// of its configuration.
const setupTime = 7 * dayMillis

// shiftedPlaces returns by how many places, up to three in either direction, the step shifts the decimal point of the
// total. The total must match to within about 1 %, apart from a consumption of at most used.
func (s *step) shiftedPlaces(used float64) float64 {
	const tolerance = 0.005
	exact := math.Log10(1 + s.size/s.dial)
	places := math.Floor(exact + tolerance)
	if math.Abs(places) <= 3 && exact-places < tolerance+math.Log10(1+used/math.Abs(s.dial)) {
		return places
	}
	return 0
}

// shiftsDecimalPoint reports whether the step multiplies or divides the total by 10, 100 or 1000.
func (s *step) shiftsDecimalPoint() bool { return s.shiftedPlaces(0) != 0 }

// nextBreak returns the index of the first step, from the given index on, that may change the scale of the total, or
// len(steps) if there is none.
func nextBreak(steps []step, from int) int {
	for ; from < len(steps); from++ {
		if s := &steps[from]; s.isDoubtful() && (s.drastic || s.shiftsDecimalPoint()) {
			break
		}
	}
	return from
}

// doubtShifted flags the steps after a shift of the decimal point: for the time maxSurge, and beyond it if the meter's
// days have grown or shrunk with its total.
func doubtShifted(steps []step, p *pattern) {
	var places, usual float64 // the shift that is in effect, and the median day before it
	var until int64
	for i := nextBreak(steps, 0); i < len(steps); {
		s := &steps[i]
		end := nextBreak(steps, i+1)
		before := medianOf(p.between(s.day()-s.length/dayMillis-2*patternDays, s.day()-1))
		after := medianOf(p.between(s.day()+1, steps[end-1].day()))
		if s.shiftsDecimalPoint() {
			until = s.at + maxSurge
		}
		if places == 0 {
			usual = before
		}
		if s.at-steps[0].start() > setupTime {
			places += s.shiftedPlaces(gapFactor * before * max(lengthInDays(steps[i:i+1]), 1))
		}
		if places != 0 && usual > 0 && after > 0 && math.Log10(after/usual)/places < 0.5 {
			places = 0
		}
		for i++; i < end; i++ {
			if places != 0 || steps[i].at < until {
				steps[i].flags |= Implausible
			}
		}
	}
}

// NeedsLongReach reports whether the results that the meter has just returned must be computed again with LongReach.
// That is so if one of them is implausible, if a total has returned from a silence that is longer than Reach, or if it
// may have shifted its decimal point since the given time.
//
// The function firstFrom returns the first reading that is stored at or after a time, or the zero value. It is called
// once for most meters, and a few more times if the total has fallen or multiplied.
func (m *Meter) NeedsLongReach(results []Result, since int64, firstFrom func(int64) Reading) bool {
	if slices.ContainsFunc(results, func(r Result) bool { return r.Flags&Implausible != 0 }) {
		return true
	}
	if m.plan.Kind != Total || len(m.Readings) == 0 {
		return false
	}
	oldest := firstFrom(since)
	if m.resultAt(m.Readings[0].at) != nil && oldest.stored != 0 && oldest.stored < m.plan.Start.At-Reach.Milliseconds() {
		return true
	}
	since = max(since, oldest.stored)
	var mayShift func(from, to Sample) bool
	mayShift = func(from, to Sample) bool {
		if to.Value >= 0.9*from.Value && to.Value <= 9*from.Value {
			return false
		}
		if to.At-from.At <= setupTime {
			return from.At > since && from.Value > 0
		}
		at := (from.At + to.At) / 2
		middle := Sample{at, math.Abs(firstFrom(at).approximate)}
		return mayShift(from, middle) || mayShift(middle, to)
	}
	atStart := m.Readings[sort.Search(len(m.Readings)-1, func(i int) bool { return m.Readings[i].at >= m.plan.Start.At })]
	return mayShift(Sample{since, math.Abs(oldest.approximate)}, Sample{atStart.stored, math.Abs(atStart.approximate)})
}
