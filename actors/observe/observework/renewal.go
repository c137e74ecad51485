package observework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/internal/util/timing"
)

// Package observe decides when a quiet observation is renewed. Its state is part of the observation's mark in the
// contact record, so an ordinary message reads and writes no further record for it. To renew an observation, this file
// makes it Pending, and Work.Next sends the request.

// These are the shortest times between two stored timers that look for a long silence. An end device needs the timer,
// because the messages of its gateway do not load it. Any other device is also checked at each of its messages.
const (
	endDeviceCheck = 30 * time.Second
	onlineCheck    = 15 * time.Minute
	listeningCheck = 30 * time.Second
)

// renewalFacts returns the facts that all observations of the device share.
func (w Work) renewalFacts(now time.Time) observe.RenewalFacts {
	reach := w.host.Reach(now)
	return observe.RenewalFacts{Now: now, Serving: w.host.Status().Serving, Heard: reach.Heard, Window: reach.Window}
}

// TimerFired implements agenda.Work.
func (w Work) TimerFired(now time.Time, _ *agenda.Effects) {
	if w.host.Status().Registered && len(w.marks()) > 0 {
		w.copyPeriodsToMarks(now) // releases before 0.4.0 stored marks without a period
	}
}

// RenewQuiet is called in each event, before the endpoint chooses its next request. It makes the observations Pending
// whose renewal is due, and sets the timer for the others.
func (w Work) RenewQuiet(now time.Time, fx *agenda.Effects) {
	marks := w.marks()
	if len(marks) == 0 || !w.host.Status().Registered {
		return
	}
	if w.host.Status().RecordChanged {
		w.copyPeriodsToMarks(now)
	}
	if w.host.Suspended() {
		return
	}
	facts := w.renewalFacts(now)
	if w.host.IsDiskFull() { // the server causes the silence, so hearing the device raises no suspicion
		facts.Heard = time.Time{}
	}
	for i := range marks {
		m := &marks[i]
		facts.Confirmed = m.At
		before := m.Renewal
		if !before.IsLearning() && facts.Heard.Equal(now) {
			startLearning(m, &facts)
		}
		switch {
		case before.IsRenewing():
			w.repeatRenewal(now, &m.Renewal, fx)
		case isConfirmed(now, m) && m.Incomplete == 0:
			w.renewIfDue(now, i, &m.Renewal, &facts, fx)
		}
		if m.Renewal != before {
			w.host.MarksChanged()
		}
	}
}

// startLearning has an observation learn its usual interval. One that a release before 0.5.0 stored has been through the
// restarts of an upgrade without that protection, and is therefore in doubt.
func startLearning(m *observe.Mark, facts *observe.RenewalFacts) {
	m.Renewal.StartLearning()
	if !m.At.IsZero() && m.At.Before(facts.Now) {
		m.Renewal.NoteHint(observe.OutageHint, facts)
	}
}

// renewIfDue advances the state s of observation i, which is not being renewed yet.
func (w Work) renewIfDue(now time.Time, i int, s *observe.RenewalState, facts *observe.RenewalFacts, fx *agenda.Effects) {
	w.watchListeningDevice(s, facts, fx)
	before := *s
	isDue := s.Advance(facts)
	switch {
	case !isDue:
		w.setRenewalTimer(s, facts, fx)
	case i >= len(w.observations()) || w.observation(i).Pending: // the server requests the observation anyway
		*s = before
		s.Reset()
	default:
		w.makePending(now, i)
		if w.host.Status().Asleep && before.AwaitsGrace(facts) { // it has sent nothing since its handshake
			w.host.RefreshStatus()
			w.host.AskAgain(facts.Now)
		}
	}
}

// watchListeningDevice plans a renewal if a device that listens has been quiet for too long, and otherwise sets the timer
// for the next look.
func (w Work) watchListeningDevice(s *observe.RenewalState, facts *observe.RenewalFacts, fx *agenda.Effects) {
	now := facts.Now
	pacer := w.host.Reach(now).Pacer
	switch {
	case pacer == nil || s.QuietAt(facts).IsZero():
	case s.IsQuiet(facts) && !facts.Heard.Equal(now) && !w.host.IsDiskFull(): // a message starts a wait of its own
		s.PlanRenewal(pacer.Reserve(now))
	default:
		w.host.SetTimer(now, timing.Max(s.QuietAt(facts), now.Add(listeningCheck)), fx)
	}
}

// IsTimerLate reports whether the stored timer of a listening device fires later than watchListeningDevice would have it.
func IsTimerLate(now, timer time.Time, marks []observe.Mark) bool {
	return slices.ContainsFunc(marks, func(m observe.Mark) bool {
		at := m.Renewal.QuietAt(&observe.RenewalFacts{Now: now, Serving: now, Confirmed: m.At})
		return !at.IsZero() && (timer.IsZero() || timer.After(timing.Max(at, now.Add(listeningCheck))))
	})
}

// repeatRenewal has an unanswered renewal sent again if a handshake has called for that, or sets the timer for the time
// of that repetition.
func (w Work) repeatRenewal(now time.Time, s *observe.RenewalState, fx *agenda.Effects) {
	isDue := s.Repeat(now)
	if isDue {
		w.host.AskAgain(now) // unless the device has sent a message, which has already led to the request
	}
	if at := s.RepeatAt(); !at.IsZero() {
		w.host.SetTimer(now, at, fx)
	}
}

// setRenewalTimer sets the timer if no message from the device can be relied on to bring the next decision.
func (w Work) setRenewalTimer(s *observe.RenewalState, facts *observe.RenewalFacts, fx *agenda.Effects) {
	now, isEndDevice, neverSleeps := facts.Now, w.host.Status().IsEndDevice, facts.Window == 0
	if at := s.RenewAt(facts); !at.IsZero() {
		reach := w.host.Reach(now)
		isAwake := reach.Awake
		staysAwake := isAwake && (neverSleeps || !at.After(facts.SurelyAwakeUntil()))
		if isEndDevice || reach.Pacer != nil || staysAwake || (isAwake || neverSleeps) && s.AwaitsGrace(facts) {
			w.host.SetTimer(now, at, fx)
		}
	}
	if isEndDevice {
		// Once the observation is overdue, the timer looks for a message of the gateway at growing intervals.
		at := s.OverdueAt(facts)
		w.host.SetTimer(now, timing.Max(at, now.Add(min(max(now.Sub(at), endDeviceCheck), onlineCheck))), fx)
	} else if at := s.PeriodMissedAt(facts); neverSleeps && at.After(now) {
		w.host.SetTimer(now, timing.Max(at, now.Add(onlineCheck)), fx)
	}
}

// Commit implements agenda.Work. It keeps the timer set while a renewal is in flight to a device that never sleeps. The
// retransmissions exist only in memory, so after a restart it is the timer that has the request sent again. Except for
// one early check, the timer allows for the pause that follows an unanswered request.
func (w Work) Commit(now time.Time, fx *agenda.Effects) {
	task, since := w.host.InFlight()
	t, isObserve := task.(*observeTask)
	if !isObserve || !w.host.Reach(now).AlwaysOnline {
		return
	}
	i := w.observations().ByToken(t.token[:])
	if i < 0 {
		return
	}
	s := w.mark(i).Renewal
	at := s.CheckAt()
	if !at.After(now) {
		at = since.Add(exchange.MaxTransmitWait + agenda.RetryPause(since.Sub(w.host.Status().LastContact)))
	}
	if s.IsRenewing() && at.After(now) {
		w.host.SetTimer(now, at, fx)
	}
}

// copyPeriodsToMarks copies the pmax of each observation from the registration record into its mark.
func (w Work) copyPeriodsToMarks(now time.Time) {
	r := w.record()
	marks := w.marks()
	facts := w.renewalFacts(now)
	for i := range min(len(*r.Observations), len(marks)) {
		m := &marks[i]
		before := m.Renewal
		facts.Confirmed = m.At
		period := r.maxPeriod(&(*r.Observations)[i])
		if period == unitPeriod && w.repeatsUnit(i) {
			m.Renewal.ForgetUsualInterval()
		}
		m.Renewal.SetPeriod(period, &facts)
		if m.Renewal != before {
			w.host.MarksChanged()
		}
	}
}
