package observework

import (
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/actors/internal/renewal"
	"dormouse/actors/observe"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/internal/util/timing"
)

// Package renewal decides when a quiet observation is renewed. Its state is part of the observation's mark in the
// contact record, so an ordinary message reads and writes no further record for it. To renew an observation, this file
// makes it Pending, and Work.Next sends the request.

// These are the shortest times between two stored timers that look for a missed pmax. An end device needs the timer,
// because the messages of its gateway do not load it. Any other device is also checked at each of its messages.
const (
	endDeviceCheck = 30 * time.Second
	onlineCheck    = 15 * time.Minute
)

// storesRenewals reports whether the contact record can store the state of renewals.
func (w Work) storesRenewals() bool { return w.host.Level() >= format.Fifth }

// renewalFacts returns the facts that all observations of the device share.
func (w Work) renewalFacts(now time.Time) renewal.Facts {
	reach := w.host.Reach(now)
	return renewal.Facts{
		Now: now, Serving: w.host.Status().Serving, Heard: reach.Heard, Window: reach.Window, Lifetime: reach.Lifetime,
	}
}

// TimerFired implements agenda.Work.
func (w Work) TimerFired(now time.Time, _ *effects.Effects) {
	switch {
	case !w.host.Status().Registered || len(w.marks()) == 0:
	case w.storesRenewals():
		w.copyPeriodsToMarks(now) // the observations may be older than format level 5
	default:
		w.renewWithoutState(now, noSign)
	}
}

// RenewQuiet is called in each event, before the endpoint chooses its next request. It makes the observations Pending
// whose renewal is due, and sets the timer for the others.
func (w Work) RenewQuiet(now time.Time, fx *effects.Effects) {
	marks := w.marks()
	if len(marks) == 0 || !w.host.Status().Registered {
		return
	}
	if w.host.Status().RecordChanged && w.storesRenewals() {
		w.copyPeriodsToMarks(now)
	}
	if !slices.ContainsFunc(marks, func(m observe.Mark) bool { return m.Renewal.IsWatched() }) || w.host.Suspended() {
		return
	}
	facts := w.renewalFacts(now)
	for i := range marks {
		s := &marks[i].Renewal
		facts.Confirmed = marks[i].At
		before := *s
		if s.IsRenewing() {
			w.repeatRenewal(now, s, fx)
		} else {
			w.renewIfDue(now, i, s, &facts, fx)
		}
		if *s != before {
			w.host.MarksChanged()
		}
	}
}

// renewIfDue advances the state s of observation i, which is not being renewed yet.
func (w Work) renewIfDue(now time.Time, i int, s *renewal.State, facts *renewal.Facts, fx *effects.Effects) {
	before := *s
	isDue := s.Advance(facts)
	switch {
	case !isDue:
		w.setRenewalTimer(s, facts, fx)
	case i >= len(w.observations()) || w.observation(i).Pending: // the server requests the observation anyway
		*s = renewal.State{}
	default:
		w.makePending(now, i, time.Time{})
		if w.host.Status().Asleep && before.AwaitsHandshakeGrace(facts) { // it has sent nothing since its handshake
			w.host.RefreshStatus()
			w.host.AskAgain(facts.Now)
		}
	}
}

// repeatRenewal has an unanswered renewal sent again if a handshake has called for that, or sets the timer for the time
// of that repetition.
func (w Work) repeatRenewal(now time.Time, s *renewal.State, fx *effects.Effects) {
	isDue := s.Repeat(now)
	if isDue {
		w.host.AskAgain(now) // unless the device has sent a message, which has already led to the request
	}
	if at := s.RepeatAt(); !at.IsZero() {
		w.host.SetTimer(now, at, fx)
	}
}

// setRenewalTimer sets the timer if no message from the device can be relied on to bring the next decision.
func (w Work) setRenewalTimer(s *renewal.State, facts *renewal.Facts, fx *effects.Effects) {
	now, isEndDevice, neverSleeps := facts.Now, w.host.Status().IsEndDevice, facts.Window == 0
	if at := s.RenewAt(facts); !at.IsZero() {
		isAwake := w.host.Reach(now).Awake
		if isEndDevice || isAwake && neverSleeps || (isAwake || neverSleeps) && s.AwaitsHandshakeGrace(facts) {
			w.host.SetTimer(now, at, fx)
		}
	}
	switch at := s.OverdueAt(facts); {
	case at.IsZero():
	case isEndDevice && at.After(now):
		w.host.SetTimer(now, timing.Max(at, now.Add(endDeviceCheck)), fx)
	case isEndDevice: // its gateway is asleep, or the renewal is paused
		w.host.SetTimer(now, now.Add(min(max(now.Sub(at), endDeviceCheck), onlineCheck)), fx)
	case neverSleeps && at.After(now):
		w.host.SetTimer(now, timing.Max(at, now.Add(onlineCheck)), fx)
	}
}

// Commit implements agenda.Work. It keeps the timer set while a renewal is in flight to a device that never sleeps. The
// retransmissions exist only in memory, so after a restart it is the timer that has the request sent again. Except for
// one early check, the timer allows for the pause that follows an unanswered request.
func (w Work) Commit(now time.Time, fx *effects.Effects) {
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
	r, marks, facts := w.record(), w.marks(), w.renewalFacts(now)
	for i := range min(len(*r.Observations), len(marks)) {
		m := &marks[i]
		before := m.Renewal
		facts.Confirmed = m.At
		m.Renewal.SetPeriod(r.maxPeriod(&(*r.Observations)[i]), &facts)
		if m.Renewal != before {
			w.host.MarksChanged()
		}
	}
}

// renewWithoutState is for the format levels below 5, which can store neither a wait nor a pause. It renews at once, and
// only where a loss is likely. It runs at a sign of a loss, and with noSign when the timer fires.
func (w Work) renewWithoutState(now time.Time, sign LossSign) {
	if len(w.marks()) == 0 || w.host.Suspended() {
		return
	}
	r, facts := w.record(), w.renewalFacts(now)
	for i := range *r.Observations {
		o := &(*r.Observations)[i]
		facts.Confirmed = w.mark(i).At
		if o.Pending || facts.Confirmed.IsZero() {
			continue
		}
		s := renewal.Assume(r.maxPeriod(o), o.Since, facts.Confirmed)
		sign.applyTo(&s, &facts)
		isDue := s.AwaitsHandshakeGrace(&facts) || s.Advance(&facts)
		if isDue {
			w.makePending(now, i, time.Time{})
		}
	}
}
