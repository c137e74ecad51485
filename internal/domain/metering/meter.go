package metering

import (
	"math"

	"dormouse/codec/series"
	"dormouse/internal/domain/counter"
)

// reading is one value of the series with its time.
type reading struct {
	at          int64
	amount      Amount
	approximate float64 // the amount, for the thresholds of package counter
	valid       bool    // false if the device has marked the value as invalid
}

func newReading(at int64, value series.Number) reading {
	approximate := value.Float64()
	amount, valid := amountOf(value, approximate)
	return reading{at, amount, approximate, valid && !counter.IsMarker(approximate) && approximate != math.MinInt32}
}

// Meter computes the consumption of one device. It takes the readings in the order of their times, and readings with
// the same time in the order in which they were stored.
type Meter struct {
	plan    *Plan
	results []Result
	current int // the index of the period that was used last

	// held is the newest reading, which another reading with the same time would replace.
	held    reading
	hasHeld bool

	// previous is the last accepted reading of a total.
	previous    reading
	hasPrevious bool
	// suspects holds the times of the equal readings after previous that are lower than previous, or implausibly
	// higher. The next different reading shows whether they were a glitch.
	suspects     []int64
	firstSuspect reading
	jumps        jumpFinder
	// unchecked is the index of the first period whose start has not been checked for a covering reading.
	unchecked int
}

// NewMeter returns a Meter that has not seen any reading. The plan must be valid.
func NewMeter(p *Plan) *Meter {
	m := &Meter{plan: p, results: make([]Result, len(p.Periods))}
	for i := range m.results {
		m.results[i].Flags = Missing
	}
	return m
}

// Wants reports whether readings from the given time on can still change the results. After the end of the last
// period, that is so only while the last readings of a total may be a glitch or a false jump. The caller must not
// add an earlier reading afterwards.
func (m *Meter) Wants(at int64) bool {
	end := m.plan.End()
	if at <= end {
		return true
	}
	if at != m.held.at {
		m.release()
	}
	return len(m.suspects) > 0 && m.suspects[0] <= end || m.jumps.mayUndo(m.plan.Start.At, end)
}

// Add processes the next reading.
func (m *Meter) Add(at int64, value series.Number) {
	if at != m.held.at {
		m.release()
	}
	m.held, m.hasHeld = newReading(at, value), true
}

// SkipOtherUnit notes that a reading at the given time has another unit than the requested one.
func (m *Meter) SkipOtherUnit(at int64) { m.flag(at, OtherUnit) }

// resultAt returns the result of the period to which a reading at the given time belongs, or nil if there is none.
func (m *Meter) resultAt(at int64) *Result {
	var found bool
	if m.current, found = m.plan.periodAt(at, m.current); !found {
		return nil
	}
	return &m.results[m.current]
}

func (m *Meter) flag(at int64, f Flags) {
	if result := m.resultAt(at); result != nil {
		result.Flags |= f
	}
}

// release processes the held reading, once no other reading can replace it.
func (m *Meter) release() {
	if !m.hasHeld {
		return
	}
	m.hasHeld = false
	switch r := &m.held; {
	case !r.valid:
		m.flag(r.at, Discarded)
	case m.plan.Kind == Total:
		m.addTotal(r)
	default:
		if result := m.resultAt(r.at); result != nil {
			result.Value = result.Value.Plus(r.amount)
			result.Readings++
			result.Flags &^= Missing
		}
	}
}

// addTotal first uses a reading of a total to decide on the suspect readings before it. It then accepts the reading,
// unless the reading is itself suspect.
func (m *Meter) addTotal(r *reading) {
	if len(m.suspects) > 0 {
		if r.amount == m.firstSuspect.amount {
			m.suspects = append(m.suspects, r.at)
			return
		}
		wasLow := m.firstSuspect.amount.Compare(m.previous.amount) < 0
		regained := r.amount.Compare(m.previous.amount) >= 0
		m.settleSuspects(regained && (wasLow || r.amount.Compare(m.firstSuspect.amount) < 0))
	}
	if m.hasPrevious && isSuspect(&m.previous, r) {
		m.suspects, m.firstSuspect = append(m.suspects, r.at), *r
		return
	}
	m.accept(r)
}

// isSuspect reports whether a total has fallen, or has risen implausibly.
func isSuspect(from, to *reading) bool {
	return to.amount.Compare(from.amount) < 0 || counter.IsSpike(from.approximate, to.approximate)
}

// settleSuspects discards the suspect readings if they were a glitch, and otherwise accepts them.
func (m *Meter) settleSuspects(wereGlitch bool) {
	for _, at := range m.suspects {
		if wereGlitch {
			m.flag(at, Discarded)
		} else {
			r := m.firstSuspect
			r.at = at
			m.accept(&r)
		}
	}
	m.suspects = m.suspects[:0]
}

// accept books the difference between the previous reading of a total and r in the period of r.
func (m *Meter) accept(r *reading) {
	m.checkBoundariesBefore(r.at)
	previous, hasPrevious := m.previous, m.hasPrevious
	m.previous, m.hasPrevious = *r, true
	hasFallen := hasPrevious && r.amount.Compare(previous.amount) < 0
	isReset := hasFallen && !counter.RollsOver(previous.approximate, r.approximate, m.plan.Rollover.Float64())
	if hasPrevious && r.amount != previous.amount {
		for _, at := range m.jumps.add(previous.amount, r.amount, r.at, hasFallen && !isReset) {
			m.flag(at, Reset)
			m.flag(r.at, Reset)
		}
	}
	if !m.plan.Rollover.IsZero() && r.amount.Compare(m.plan.Rollover) > 0 {
		m.flag(r.at, Reset)
	}
	result := m.resultAt(r.at)
	if result == nil {
		return
	}
	if result.Readings++; !hasPrevious {
		return
	}
	result.Flags &^= Missing
	difference := r.amount.Minus(previous.amount)
	if isReset {
		result.Flags |= Reset
		return
	}
	if hasFallen {
		difference = difference.Plus(m.plan.Rollover)
		result.Flags |= Rollover
	}
	if previous.at > m.plan.startOf(m.current).CoveredAfter {
		result.Value = result.Value.Plus(difference)
	} else {
		result.Unallocated = result.Unallocated.Plus(difference)
	}
}

// checkBoundariesBefore flags the periods on both sides of each boundary before the given time that the previous
// reading does not cover. The end of an open period cannot be covered yet, and is not a gap.
func (m *Meter) checkBoundariesBefore(at int64) {
	for ; m.unchecked <= len(m.results); m.unchecked++ {
		after, before := m.unchecked, m.unchecked-1
		boundary := m.plan.startOf(after)
		if boundary.At >= at {
			return
		}
		if m.hasPrevious && m.previous.at > boundary.CoveredAfter {
			continue
		}
		if before >= 0 && !m.plan.Periods[before].Open {
			m.results[before].Flags |= Gap
		}
		if after < len(m.results) {
			m.results[after].Flags |= Gap
		}
	}
}

// Results returns one result for each period of the plan. The Meter must not be used afterwards.
func (m *Meter) Results() []Result {
	m.release()
	if m.plan.Kind == Total {
		m.settleSuspects(false)
		m.checkBoundariesBefore(math.MaxInt64)
	}
	for i := range m.results {
		r, period := &m.results[i], &m.plan.Periods[i]
		if !r.HasValue() {
			r.Flags &= Missing | OtherUnit // OtherUnit may be the reason why there is no value
			continue
		}
		r.Value, r.Unallocated = r.Value.Rounded(), r.Unallocated.Rounded()
		if period.Open {
			r.Flags |= Open
		}
		if m.plan.Kind == Interval && r.Readings < period.Expected {
			r.Flags |= Gap
		}
		if m.plan.Kind == Interval && r.Readings > period.Allowed {
			r.Flags |= Excess
		}
	}
	return m.results
}
