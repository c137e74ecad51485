package metering

import (
	"slices"
	"sort"
)

// Service is the time for which a meter counts if it replaces another meter, or has been replaced. Like a period, it
// excludes its start and includes its end. The zero value is unlimited.
type Service struct {
	From, Until int64 // each is 0 if there is no such limit
	// Tolerance is how far, in milliseconds, a reading of a total may be from a limit to stand for it.
	Tolerance int64
}

func (s Service) beginsAtOrAfter(at int64) bool { return s.From != 0 && s.From >= at }
func (s Service) endsBefore(at int64) bool      { return s.Until != 0 && s.Until < at }
func (s Service) includes(at int64) bool        { return !s.beginsAtOrAfter(at) && !s.endsBefore(at) }

func (s Service) boundary(at int64) Boundary {
	return Boundary{At: at, CoveredAfter: at - max(s.Tolerance, 1)}
}

// countUpTo returns the number of readings that are not after the given time.
func (m *Meter) countUpTo(at int64) int {
	return sort.Search(len(m.Readings), func(i int) bool { return m.Readings[i].at > at })
}

// dropOutOfService removes the readings outside the time in service. A total keeps the reading that covers the start,
// unless the meter was set back afterwards.
func (m *Meter) dropOutOfService() {
	s := m.Service
	near := max(m.Service.Tolerance, dayMillis)
	if s.Until != 0 {
		m.flagExcluded(s.Until, s.Until, s.Until+near)
		m.Readings = m.Readings[:m.countUpTo(s.Until)]
	}
	if s.From == 0 {
		return
	}
	first := m.countUpTo(s.From)
	m.flagExcluded(s.From+1, s.From-near, s.From)
	if first > 0 && m.plan.Kind == Total {
		r := &m.Readings[first-1]
		isSetBack := r.at < s.From && first < len(m.Readings) && m.isSetBack(r, &m.Readings[first])
		if r.valid && r.at > s.boundary(s.From).CoveredAfter && !isSetBack {
			first--
		}
	}
	m.Readings = slices.Delete(m.Readings, 0, first)
}

// flagExcluded flags the period at one end of the service if a reading after from and up to the time to, which lie
// outside the service, shows consumption. The time of the exchange may be wrong then.
func (m *Meter) flagExcluded(end, from, to int64) {
	for i, last := m.countUpTo(from), m.countUpTo(to); i < last; i++ {
		r := &m.Readings[i]
		previous := &m.Readings[max(i-1, 0)]
		counts := r.approximate > 0
		if m.plan.Kind == Total {
			counts = previous.valid && r.amount != previous.amount && !m.isSetBack(previous, r)
		}
		if r.valid && counts {
			m.flag(end, Excluded)
		}
	}
}

// isSetBack reports whether a total falls between two readings, and that fall cannot be a rollover.
func (m *Meter) isSetBack(from, to *Reading) bool {
	fall := from.approximate - to.approximate
	return fall > 0 && (m.plan.Rollover.IsZero() || fall < m.plan.Rollover.Float64()/2)
}

// isAtOpening reports whether a new meter's first total stands for the given time, because that time is not after the
// total or the start of the service, and these two are close together.
func (m *Meter) isAtOpening(at int64) bool {
	s := m.Service
	return s.From != 0 && len(m.Readings) > 0 && m.Readings[0].at <= s.From+s.Tolerance && at <= max(s.From, m.Readings[0].at-1)
}

// awaitsFirstTotal reports whether a new meter has not been read between its installation and the given time.
func (m *Meter) awaitsFirstTotal(at int64) bool {
	return m.isAtOpening(at) || len(m.Readings) > 0 && m.Service.beginsAtOrAfter(m.dialAt(at).At+1)
}

// isOpen reports whether the meter can still count in the period with index i.
func (m *Meter) isOpen(i int) bool {
	period := &m.plan.Periods[i]
	return period.Open && !m.Service.endsBefore(period.End.At)
}

// limitToService adjusts the result of the period with index i if the meter was not in service for all of it. It returns
// the highest number of interval readings that the meter can have in the period.
func (m *Meter) limitToService(i int) (allowed int) {
	s := m.Service
	r := &m.results[i]
	period := &m.plan.Periods[i]
	start, end := m.plan.startOf(i).At, period.End.At
	if s.beginsAtOrAfter(end) || s.endsBefore(start+1) {
		*r = Result{OutOfService: true, Excused: period.Expected}
		return 0
	}
	from := start
	to := end
	allowed = period.Allowed
	if s.beginsAtOrAfter(start) {
		from = s.From
		r.Flags = r.Flags | Installed
	}
	if s.endsBefore(end + 1) {
		to = s.Until
		r.Flags = r.Flags | Replaced
	}
	if m.plan.Kind == Total && m.awaitsFirstTotal(start) {
		r.Flags |= Installed
	}
	isPartial := to-from < end-start
	// The time in service can be too short for a reading, or for a difference. Nothing is missing then.
	lacksNothing := (isPartial || m.isAtOpening(start)) && r.Flags&Gap == 0
	if m.plan.Kind == Interval {
		hasOwnCount := isPartial || r.Flags&(Installed|Replaced) != 0 && len(m.Readings) > 0
		if hasOwnCount {
			var expected int
			expected, allowed = m.countIntervals(period, start, from, to)
			r.Excused = period.Expected - expected
		}
		lacksNothing = hasOwnCount && r.Excused == period.Expected
	}
	if lacksNothing {
		r.Flags &^= Missing
	}
	r.Flags |= m.doubtsAtExchange(r)
	return allowed
}

const (
	// maxUnread is how long a meter may be in service before its opening total, or after its final total. The
	// tolerance does not apply, because no other period makes up for the consumption in that time.
	maxUnread = 60_000
	// maxOpeningAge is how long before the exchange the opening total may have been read. It allows for daily readings.
	maxOpeningAge = 25 * dayMillis / 24
)

// doubtsAtExchange returns further flags for the result of a total that has the flag Installed or Replaced.
func (m *Meter) doubtsAtExchange(r *Result) (flags Flags) {
	n := len(m.Readings)
	if m.plan.Kind != Total || n == 0 {
		return 0
	}
	first, last := &m.Readings[0], &m.Readings[n-1]
	lacksOpening := first.at-m.Service.From > maxUnread && first.approximate != 0 || m.Service.From-first.at > maxOpeningAge
	if r.Flags&Installed != 0 && lacksOpening || r.Flags&Replaced != 0 && m.Service.Until-last.at > maxUnread {
		flags |= Gap
	}
	if r.Flags&(Replaced|Reset) == Replaced && n > 1 && m.isSetBack(&m.Readings[n-2], last) {
		flags |= Implausible // a final reading is often typed in, and no later one will correct it
	}
	return flags
}

// countIntervals returns how many readings are due in a part of the period, which begins at start, and how many there
// can be at most. That part seldom consists of whole intervals, so the numbers depend on the meter's schedule, which its
// closest readings show.
func (m *Meter) countIntervals(p *Period, start, from, to int64) (expected, allowed int) {
	before := m.countUpTo(from)
	upToEnd := m.countUpTo(to)
	length := max((p.End.At-start)/int64(max(p.Allowed, 1)), 1)
	if length > dayMillis/2 { // a change of the clocks distorts the average
		length = dayMillis
	}
	leeway := length / 24 // for a late reading, or a day of 25 hours
	// A reading at the time of the removal closes the last interval early, and says nothing about the schedule.
	closing := 0
	if before < upToEnd && m.Readings[upToEnd-1].at == m.Service.Until {
		closing = 1
		upToEnd--
		to = to - leeway - 1
	}
	if p.Open {
		to = min(to, start+int64(p.Expected)*length)
	}
	var due, fitting int64
	switch {
	case before < upToEnd:
		first := m.Readings[before].at
		last := m.Readings[upToEnd-1].at
		earlier := (first - from - leeway - 1) / length
		later := max(to-last, 0) / length
		if before > 0 && first-m.Readings[before-1].at > length*3/2 { // the first reading follows a loss, and is not late
			earlier = (first - from - 1) / length
		}
		due = earlier + 1 + (last-first+length/2)/length + later
		fitting = 1 + (last-first+length-leeway-1)/length
	case before > 0:
		previous := m.Readings[before-1].at
		due = (to-previous)/length - (from-previous)/length
	case len(m.Readings) > 0:
		next := m.Readings[0].at
		due = (next-from-leeway-1)/length - (next-to-1)/length
	}
	if from == m.Service.From && len(m.Readings) > 0 { // no reading is due directly after the installation
		from += leeway
	}
	return min(int(max(due, (to-from)/length, 0)), p.Expected) + closing, min(int(fitting), p.Allowed) + closing
}
