package metering

import (
	"math"
	"slices"
)

// maxSurge is the time after which a lasting change of a meter's flow is accepted as its new pattern.
const maxSurge = 21 * dayMillis

// step is what a meter has counted up to one reading: the reading of an interval, or the difference between two totals.
type step struct {
	at, length int64
	size       float64
	dial       float64 // the total before the step; 0 for an interval
	drastic    bool    // the total has more than doubled, or has lost more than half
	wide       bool    // the total has changed by more than a tenth, and by more than a small amount
	jump       bool    // see markJumps
	flags      Flags   // Rollover, Reset and Implausible; a step with Reset counts as nothing
}

func (s *step) day() int64 { return (s.at - 1) / dayMillis }

func (s *step) start() int64 { return s.at - s.length }

func (s *step) isDoubtful() bool { return s.flags&(Reset|Implausible) != 0 }

// isRestart reports whether a total has lost most of its value, which is never backflow.
func (s *step) isRestart() bool { return s.drastic && s.size < 0 }

// isFall reports whether the reading is a lower total than the previous one, or a negative interval.
func (s *step) isFall() bool { return s.size < 0 || s.flags&Rollover != 0 }

func hasFall(steps []step) bool {
	for i := range steps {
		if steps[i].isFall() {
			return true
		}
	}
	return false
}

// stepBetween returns the step between two totals.
func stepBetween(from, to *Reading, rollover float64) (s step) {
	s.setBetween(from, to, rollover)
	return s
}

// setBetween makes a zero step the step between two totals. For many steps, that is much faster than copying each.
func (s *step) setBetween(from, to *Reading, rollover float64) {
	a := from.approximate
	b := to.approximate
	s.at = to.at
	s.length = to.at - from.at
	s.size = b - a
	s.dial = a
	s.drastic = a < b && a < b/2 || b < a && b < a/2
	if b < a && RollsOver(a, b, rollover) {
		s.size += rollover
		s.flags = Rollover
	}
}

// addStep appends a zero step, and returns it.
func (m *Meter) addStep() *step {
	m.steps = append(m.steps, step{})
	return &m.steps[len(m.steps)-1]
}

// findSteps sets m.steps. For a total, the step with the index i leads from reading i to reading i+1.
func (m *Meter) findSteps() {
	m.steps = slices.Grow(m.steps[:0], len(m.Readings))
	if m.plan.Kind == Interval {
		length := m.plan.interval()
		for i := range m.Readings {
			s := m.addStep()
			s.at = m.Readings[i].at
			s.length = length
			s.size = m.Readings[i].approximate
		}
		return
	}
	rollover := m.plan.Rollover.Float64()
	small := m.smallAmount()
	stepsBelowZero := 0
	for i := 1; i < len(m.Readings); i++ {
		s := m.addStep()
		s.setBetween(&m.Readings[i-1], &m.Readings[i], rollover)
		s.wide = math.Abs(s.size) > small && math.Abs(s.size) > s.dial/10
		if s.size != 0 && s.dial < 0 && s.dial+s.size < 0 {
			stepsBelowZero++
		}
	}
	for i := 0; i < len(m.steps) && stepsBelowZero > 1; i++ { // 0 is an ordinary value for a net total that counts below it
		m.steps[i].drastic = false
		m.steps[i].wide = false
	}
}

// markJumps marks the steps that are not comparable to the meter's usual steps, and returns the limit for each day.
// It does nothing and returns nil if the meter never falls, because jumps serve only to explain falls.
func markJumps(steps []step) (limits map[int64]float64) {
	if !hasFall(steps) {
		return nil
	}
	limits = jumpLimits(steps)
	for i := range steps {
		s := &steps[i]
		limit := limits[s.day()]
		fallsToo := func(j int) bool { return j >= 0 && j < len(steps) && steps[j].size < s.size/stepFactor }
		if s.size < 0 && (fallsToo(i-1) || fallsToo(i+1)) { // a lasting backflow, such as solar power, may be stronger
			limit *= stepFactor
		}
		s.jump = math.Abs(s.size) > limit || s.drastic && (s.isFall() || s.dial <= 0)
	}
	return limits
}

// surge is a sequence of steps in which a meter moves faster than it plausibly can for a whole day.
type surge struct {
	began     int64   // 0 if there is no surge
	usual     float64 // the usual day when the surge began
	sum       float64
	unflagged int // the index of the surge's first step that has not been flagged
}

// arePlausible reports whether the steps are certain to pass a comparison with the given usual day, or any higher one.
func (m *Meter) arePlausible(steps []step, usual float64) bool {
	for i := range steps {
		if s := &steps[i]; s.size != 0 && (s.size < 0 || s.drastic || s.size > m.allowedDays(s.length)*usual) {
			return false
		}
	}
	return true
}

// yardstick returns the usual day with which the steps of one day are compared.
func (m *Meter) yardstick(p *pattern, day int64, ofDay []step) float64 {
	least := m.scale.household
	if m.arePlausible(ofDay, least/dayFactor) { // most days need no pattern, which is expensive to evaluate
		return least / dayFactor
	}
	usual := p.usualDay(day)
	small := m.smallAmount()
	if usual == 0 {
		usual = m.usualOfOnlyDay(ofDay)
	}
	if p.isMostlyIdle(day) {
		usual = max(min(usual, small/dayFactor), p.usualOfHistory(day))
	}
	if slices.ContainsFunc(ofDay, func(s step) bool { return s.drastic && s.shiftsDecimalPoint() }) {
		least = 0
	}
	return max(usual, least/dayFactor)
}

// judgeSteps flags the steps that are far outside the meter's pattern. Their jumps must have been marked.
func (m *Meter) judgeSteps() {
	steps := m.steps
	kind := m.plan.Kind
	p := dailyPattern(steps)
	var current surge
	var lastMoved int64
	next := 0
	for day, ofDay := range byDay(steps) {
		usual := m.yardstick(&p, day, ofDay)
		for range ofDay {
			s := &steps[next]
			next++
			if s.size == 0 {
				continue
			}
			// A meter with a coarse resolution shows a steady flow only in some of its steps.
			size := math.Abs(s.size)
			allowed := m.allowedDays(max(s.length, min(s.at-lastMoved, dayMillis)))
			lastMoved = s.at
			if s.size < 0 && s.jump {
				s.flags = Implausible
				current = surge{}
				if kind == Total && (s.isRestart() || size > dayFactor*usual) {
					s.flags = Reset
				}
				continue
			}
			if current.began == 0 || size <= allowed*current.usual || s.at-current.began > maxSurge {
				current = surge{began: s.at, usual: usual, unflagged: next - 1}
			}
			if size <= allowed*current.usual || size <= m.allowedInGap(s.length) {
				current = surge{}
			} else {
				current.sum += size
				if current.sum > dayFactor*current.usual {
					for ; current.unflagged < next; current.unflagged++ {
						steps[current.unflagged].flags |= Implausible
					}
				}
			}
		}
	}
	if kind == Total {
		doubtShifted(steps, &p)
		doubtUnconfirmed(steps)
	}
	if hasFall(steps) {
		m.doubtReversals()
	}
}

// doubtUnconfirmed flags the repetitions of a doubtful total, unless the meter later counts on from them.
func doubtUnconfirmed(steps []step) {
	for i := 0; i < len(steps); {
		s := &steps[i]
		end := i + 1
		for end < len(steps) && steps[end].size == 0 {
			end++
		}
		unconfirmed := s.isDoubtful() && (end == len(steps) || steps[end].isDoubtful())
		for i++; i < end; i++ {
			if unconfirmed {
				steps[i].flags |= Implausible
			}
		}
	}
}
