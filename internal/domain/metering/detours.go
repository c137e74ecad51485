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
		for ; back != math.MaxInt && away < back; away++ {
			m.Readings[away+1].valid, found = false, true
		}
	}
	return found
}

// isDetour reports whether the step with the index back undoes the step with the index away. Steps up to the size
// limit are usual.
func (m *Meter) isDetour(away, back int, limit float64) bool {
	before, first, last, after := &m.Readings[away], &m.Readings[away+1], &m.Readings[back], &m.Readings[back+1]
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
	if !slices.ContainsFunc(m.steps[away+1:back], func(s step) bool { return s.size != 0 }) {
		return before.approximate != 0
	}
	// Readings that keep counting may come from a new meter, so they must stay far from the course until they return.
	distance := func(r *Reading) float64 { return math.Abs(r.approximate - before.approximate) }
	dial, share := math.Abs(before.approximate), 0.5
	if limit == 0 { // without a pattern, every step is a jump
		share = 0.9
	}
	return dial > limit && distance(last) > share*min(distance(first), dial) && direct.size < min(distance(first), distance(last))
}
