package metering

import (
	"math"
	"slices"
)

// maxReturns is how many of the following jumps in each direction are examined as the end of a detour.
const maxReturns = 4

// dropDetours removes the readings with which a total jumps away from its course and later jumps back to it. Short
// detours go first, so that the right readings between two faults are not mistaken for a detour. The argument limits
// is the result of markJumps.
func (m *Meter) dropDetours(limits map[int64]float64) {
	for longest := 1; limits != nil && longest < 2*len(m.steps); longest *= 2 {
		if m.invalidateDetours(longest, limits) {
			m.dropInvalid()
			m.findSteps()
			limits = markJumps(m.steps)
		}
	}
}

// invalidateDetours marks the detours of at most longest readings as invalid, and reports whether there were any.
// A detour that may be real makes its periods incomplete, and is kept if it begins with a rise.
func (m *Meter) invalidateDetours(longest int, limits map[int64]float64) (found bool) {
	var rises, falls []int
	for i := range m.steps {
		if s := &m.steps[i]; s.jump && s.isFall() {
			falls = append(falls, i)
		} else if s.jump {
			rises = append(rises, i)
		}
	}
	for away := 0; away < len(m.steps) && len(falls) > 0; away++ {
		if !m.steps[away].jump {
			continue
		}
		back := math.MaxInt
		for _, jumps := range [...][]int{rises, falls} {
			first, _ := slices.BinarySearch(jumps, away+1)
			for _, i := range jumps[first:min(first+maxReturns, len(jumps))] {
				if i < back && i-away <= longest && m.isDetour(away, i, limits[m.steps[away].day()]) {
					back = i
				}
			}
		}
		if back == math.MaxInt {
			continue
		}
		mayBeReal := m.mayBeReal(away, back, limits[m.steps[away].day()])
		isRise := !m.steps[away].isFall()
		for ; away < back; away++ {
			r := &m.Readings[away+1]
			if mayBeReal && isRise {
				r.disputed = true
				continue
			}
			r.valid = false
			found = true
			if mayBeReal {
				m.flag(r.at, Gap)
			}
		}
	}
	return found
}

// mayBeReal reports whether the two jumps of a detour may be separate events, such as a burst pipe and a new meter.
func (m *Meter) mayBeReal(away, back int, limit float64) bool {
	s := &m.steps[away]
	isBrief := back-away < few || m.steps[back].at-s.at <= dayMillis
	if s.isRestart() && isBrief || s.flags&Rollover != 0 || s.shiftsDecimalPoint() {
		return false
	}
	missesCourse := math.Abs(s.size+m.steps[back].size) > limit*float64(back-away+1)
	return m.countsBetween(away, back) || missesCourse && !s.drastic
}

// countsBetween reports whether the total changes between the steps with the given indexes.
func (m *Meter) countsBetween(away, back int) bool {
	return slices.ContainsFunc(m.steps[away+1:back], func(s step) bool { return s.size != 0 })
}

// isDetour reports whether the step with the index back undoes the step with the index away. Steps up to the size
// limit are usual.
func (m *Meter) isDetour(away, back int, limit float64) bool {
	before := &m.Readings[away]
	first := &m.Readings[away+1]
	last := &m.Readings[back]
	after := &m.Readings[back+1]
	rollover := m.plan.Rollover.Float64()
	direct := stepBetween(before, after, rollover)
	isOnCourse := func(r *Reading) bool {
		size := stepBetween(before, r, rollover).size
		return size >= min(direct.size, 0) && size <= max(direct.size, 0)
	}
	if direct.size < -limit || direct.isRestart() || isOnCourse(first) || isOnCourse(last) {
		return false
	}
	// A return to about 0 may be a counter that starts again, and what it had counted was then real.
	if !m.countsBetween(away, back) {
		return before.approximate != 0
	}
	// Readings that keep counting may come from a new meter, so they must stay far from the course until they return.
	distance := func(r *Reading) float64 { return math.Abs(r.approximate - before.approximate) }
	dial := math.Abs(before.approximate)
	share := 0.5
	if limit == 0 { // without a pattern, every step is a jump
		share = 0.9
	}
	return dial > limit && distance(last) > share*min(distance(first), dial) && direct.size < min(distance(first), distance(last))
}
