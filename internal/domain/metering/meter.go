package metering

import (
	"math"
	"slices"
)

// Meter computes the consumption of one device at a time. Call Begin, fill in the exported fields, and call Results.
type Meter struct {
	// Readings holds the device's readings from Reach before the plan's range to Reach after it, in the order of the store.
	Readings []Reading
	// OwnFrom is the time from which all readings come from the device and none from a user, or 0 if that is unknown.
	OwnFrom int64
	// Unit is the unit of the readings, if they have one.
	Unit string
	// Service limits the time for which the device counts.
	Service Service
	// ErasedUntil is the device's cut-off, or 0. The intervals that end at or before it do not count.
	ErasedUntil int64
	// WithDials adds the first and the last reading to each result of a total.
	WithDials bool

	plan    *Plan
	scale   unitScale
	steps   []step
	results []Result
	ignored []int64 // the times of the readings that were discarded
	current int     // the index of the period that was used last
	// unchecked is the index of the first period whose start has not been checked for a covering reading.
	unchecked int
}

// Begin forgets the previous device, but keeps the memory of its readings. The plan must be valid.
func (m *Meter) Begin(p *Plan) {
	*m = Meter{Readings: m.Readings[:0], steps: m.steps, plan: p, results: make([]Result, len(p.Periods))}
	for i := range m.results {
		m.results[i].Flags = Missing
	}
}

// SkipOtherUnit notes that a reading at the given time has another unit than the requested one.
func (m *Meter) SkipOtherUnit(at int64) { m.flag(at, OtherUnit) }

// resultAt returns the result of the period to which a reading at the given time belongs, or nil if there is none.
func (m *Meter) resultAt(at int64) *Result {
	var found bool
	m.current, found = m.plan.periodAt(at, m.current)
	if !found {
		return nil
	}
	return &m.results[m.current]
}

func (m *Meter) flag(at int64, f Flags) {
	if result := m.resultAt(at); result != nil && m.Service.includes(at) {
		result.Flags |= f
	}
}

// dropErased removes the readings of erased intervals. The reading at the cut-off is still stored, but describes the time
// before it. A total keeps that reading, because the consumption after the cut-off starts from it.
func (m *Meter) dropErased() {
	if m.plan.Kind == Interval && m.ErasedUntil != 0 {
		m.Readings = slices.Delete(m.Readings, 0, m.countUpTo(m.ErasedUntil))
	}
}

// dropInvalid removes the invalid readings, and flags their periods.
func (m *Meter) dropInvalid() {
	before := len(m.ignored)
	for i := range m.Readings {
		if r := &m.Readings[i]; !r.valid {
			m.flag(r.at, Discarded)
			m.ignored = append(m.ignored, r.at)
		}
	}
	if len(m.ignored) > before {
		m.Readings = slices.DeleteFunc(m.Readings, func(r Reading) bool { return !r.valid })
	}
}

// bookIntervals adds each reading to its period.
func (m *Meter) bookIntervals() {
	isWrongKind := m.looksLikeTotals()
	for i := range m.Readings {
		r := &m.Readings[i]
		if result := m.resultAt(r.at); result != nil {
			result.Value = result.Value.Plus(r.amount)
			result.Flags = result.Flags&^Missing | m.steps[i].flags
			result.Readings++
			if r.disputed || isWrongKind {
				result.Flags |= Implausible
			}
		}
	}
}

// bookTotals adds each difference between two readings to the period of the later one.
func (m *Meter) bookTotals() {
	slices.Sort(m.ignored)
	for i := range m.Readings {
		r := &m.Readings[i]
		m.checkBoundariesBefore(r.at, i-1)
		if result := m.resultAt(r.at); result != nil {
			result.Readings++
			if i > 0 {
				m.bookDifference(result, i-1)
			}
		}
	}
	m.checkBoundariesBefore(math.MaxInt64, len(m.Readings)-1)
}

// bookDifference adds the step with index i to the result of the current period.
func (m *Meter) bookDifference(result *Result, i int) {
	from := &m.Readings[i]
	to := &m.Readings[i+1]
	flags := m.steps[i].flags
	start := m.plan.startOf(m.current)
	result.Flags = result.Flags&^Missing | flags
	if from.disputed || to.disputed {
		result.Flags |= Implausible
	}
	if !m.plan.Rollover.IsZero() && to.amount.Compare(m.plan.Rollover) > 0 {
		result.Flags |= Reset
	}
	difference := to.amount.Minus(from.amount)
	if flags&Rollover != 0 {
		difference = difference.Plus(m.plan.Rollover)
	}
	switch {
	case flags&Reset != 0:
	case from.at >= start.At, m.Service.beginsAtOrAfter(start.At), m.covers(i, start):
		result.Value = result.Value.Plus(difference)
	default:
		result.Unallocated = result.Unallocated.Plus(difference)
	}
}

// checkBoundariesBefore flags the periods on both sides of each boundary before the given time that the reading
// with the index previous, which may be -1, does not cover. The end of an open period cannot be covered yet, and is not a gap.
func (m *Meter) checkBoundariesBefore(at int64, previous int) {
	for ; m.unchecked <= len(m.results); m.unchecked++ {
		after := m.unchecked
		before := m.unchecked - 1
		boundary := m.plan.startOf(after)
		if boundary.At >= at {
			return
		}
		if m.Service.endsBefore(boundary.At) {
			boundary = m.Service.boundary(m.Service.Until)
		}
		if m.isAtOpening(boundary.At) {
			continue
		}
		if m.covers(previous, boundary) && !m.hasIgnored(m.Readings[previous].at, boundary.At) {
			continue
		}
		if before >= 0 && !m.isOpen(before) {
			m.results[before].Flags |= Gap
		}
		if after < len(m.results) {
			m.results[after].Flags |= Gap
		}
	}
}

// hasIgnored reports whether a reading in the time range (from, to] was discarded.
func (m *Meter) hasIgnored(from, to int64) bool {
	i, _ := slices.BinarySearch(m.ignored, from+1)
	return i < len(m.ignored) && m.ignored[i] <= to
}

// Results returns one result for each period of the plan. It overwrites the readings.
func (m *Meter) Results() []Result {
	m.Readings = inTimeOrder(m.Readings, m.OwnFrom)
	m.dropErased()
	m.dropOutOfService()
	m.dropInvalid()
	m.findScale()
	m.findSteps()
	var repeats []int
	if limits := markJumps(m.steps); m.plan.Kind == Total {
		m.dropDetours(limits)
		m.judgeSteps()
		m.bookTotals()
	} else {
		m.judgeSteps()
		m.bookIntervals()
		repeats = m.countRepeats()
	}
	for i := range m.results {
		r := &m.results[i]
		period := &m.plan.Periods[i]
		allowed := m.limitToService(i)
		if r.OutOfService {
			continue
		}
		r.Value, r.Unallocated = r.Value.Rounded(), r.Unallocated.Rounded()
		if m.WithDials && m.plan.Kind == Total {
			m.addDials(i)
		}
		if !r.HasValue() {
			r.Flags &= Missing | OtherUnit // OtherUnit may be the reason why there is no value
			continue
		}
		if m.isOpen(i) {
			r.Flags |= Open
		}
		if m.plan.Kind == Interval && r.Readings-repeats[i] < period.Expected-r.Excused {
			r.Flags |= Gap
		}
		if m.plan.Kind == Interval && r.Readings > allowed {
			r.Flags |= Excess
		}
	}
	last := &m.results[len(m.results)-1]
	last.Awaited = !last.IsComplete() && m.awaitsReadings(m.plan.End())
	return m.results
}
