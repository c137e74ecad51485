package metering

import "slices"

const (
	// intervalSample is the number of pauses between readings from which a meter's own interval is determined.
	intervalSample = 15
	// habitDays is the number of days on each side of a boundary on which a meter's pauses are compared.
	habitDays = 7
	// maxRepeatPause is the longest pause after which a total is taken for a repetition of the previous one.
	maxRepeatPause = 60_000
	// maxAwaited is how long a meter may have been silent at the end of a range for its readings to be still awaited.
	maxAwaited = 3 * dayMillis
)

// pauseAfter returns the time between the reading with index i and the next reading, which must exist.
func (m *Meter) pauseAfter(i int) int64 { return m.Readings[i+1].at - m.Readings[i].at }

// ownInterval returns the usual time between two readings around the reading with index i, or 0 if there is no other
// reading.
func (m *Meter) ownInterval(i int) int64 {
	if m.plan.Kind == Interval {
		return m.plan.interval()
	}
	pauses := make([]int64, 0, intervalSample)
	for k := max(i-intervalSample, 0); k+1 < len(m.Readings) && len(pauses) < intervalSample; k++ {
		pauses = append(pauses, m.pauseAfter(k))
	}
	if len(pauses) == 0 {
		return 0
	}
	slices.Sort(pauses)
	return pauses[(len(pauses)-1)/2]
}

// newestInterval returns the interval at which the readings that are still to come are expected. That is the latest
// pause if it is clearly shorter than the meter's own interval, which takes several readings to follow a change.
func (m *Meter) newestInterval() int64 {
	last := len(m.Readings) - 1
	usual := m.ownInterval(last)
	k := last - 1
	for k >= 0 && m.pauseAfter(k) <= maxRepeatPause {
		k--
	}
	if m.plan.Kind == Total && k >= 0 && m.pauseAfter(k) < usual*2/3 {
		return m.pauseAfter(k)
	}
	return usual
}

// isFollowedByDue reports whether another reading was due after the reading with index i, up to the given time.
func (m *Meter) isFollowedByDue(i int, until int64) bool {
	age := until - m.Readings[i].at
	if age == 0 {
		return false
	}
	interval := m.ownInterval(i)
	if i+1 == len(m.Readings) && !m.Service.endsBefore(until+1) {
		interval = m.newestInterval()
	}
	return interval > 0 && age >= interval
}

// covers reports whether the total with index i, which is the last one up to the boundary, stands for the boundary.
// If no later total has arrived, the consumption up to the boundary may still be in the meter. The total must then be
// the last one that was due, whatever the tolerance is, because the next range would begin with a later total.
func (m *Meter) covers(i int, b Boundary) bool {
	switch {
	case i < 0 || m.Readings[i].at <= b.CoveredAfter:
		return false
	case !m.isFollowedByDue(i, b.At):
		return true
	case i+1 == len(m.Readings):
		return false
	}
	isUnchanged := m.Readings[i].amount == m.Readings[i+1].amount
	return !m.plan.ByOwnInterval || isUnchanged || m.isUsualPause(i, b.At)
}

// isUsualPause reports whether the pause after the reading with index i, which includes the given time, lacks no
// reading. That is the case if it is about as long as the meter's interval, or as most pauses at this time of day.
func (m *Meter) isUsualPause(i int, at int64) bool {
	shortest := m.pauseAfter(i) * 2 / 3
	if m.ownInterval(i) >= shortest {
		return true
	}
	compared := 0
	similar := 0
	previous := -1
	for day := int64(-habitDays); day <= habitDays; day++ {
		k := m.countUpTo(at+day*dayMillis) - 1
		if k == previous || k == i || k+1 == len(m.Readings) {
			continue
		}
		previous = k
		compared++
		if m.pauseAfter(k) >= shortest {
			similar++
		}
	}
	return 2*similar > compared
}

// awaitsReadings reports whether the meter has recently been reporting, but its readings do not reach the given time.
func (m *Meter) awaitsReadings(until int64) bool {
	last := len(m.Readings) - 1
	if last < 0 || m.Service.endsBefore(until) {
		return false
	}
	return until-m.Readings[last].at < maxAwaited && m.isFollowedByDue(last, until)
}

// countRepeats returns, for each period, how many of its interval readings follow their predecessor too closely to
// stand for another interval. A reading at the removal of a meter closes its last interval early, and is no repeat.
func (m *Meter) countRepeats() []int {
	repeats := make([]int, len(m.results))
	closest := m.plan.interval() / 2
	counted := 0
	for i := 1; i < len(m.Readings); i++ {
		at := m.Readings[i].at
		if at-m.Readings[counted].at > closest || at == m.Service.Until {
			counted = i
			continue
		}
		period, found := m.plan.periodAt(at, m.current)
		if found {
			repeats[period]++
		}
	}
	return repeats
}
