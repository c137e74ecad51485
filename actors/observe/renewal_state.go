package observe

import (
	"math"
	"time"

	"dormouse/internal/util/timing"
)

const (
	// RenewalGrace is the time that a device is given after a hint to register or to send its queued notifications, before its
	// observations are renewed.
	RenewalGrace = 3 * time.Second

	// allowance is the number of renewals that an observation can have without any of them proving a loss. Each week
	// without a renewal gives one back, so there are at most eight in 30 days.
	allowance = 4
	// refund is what a proven loss gives back: its renewal, and an earlier one whose proof that loss may have cut short.
	refund = 2

	// frequent is the longest usual interval at which the return of irregular notifications proves a loss.
	frequent = 5 * time.Minute

	day  = 24 * time.Hour
	week = 7 * day
)

// RenewalState holds the renewal state of one observation. The zero value is a confirmed observation that has
// no pmax and has never been renewed.
type RenewalState struct {
	period uint32 // the effective pmax in seconds; 0 if there is none

	// hintWait and silenceWait are the times at which the wait after a hint and the wait for an overdue notification
	// end. Each is 0 if there is no such wait. While a renewal is unconfirmed, hintWait is the time at which a handshake
	// has that renewal repeated.
	hintWait, silenceWait instant

	renewed     instant // the time of the last renewal
	spent       uint8   // the used part of the allowance at that time
	repetitions uint8   // how often handshakes have had that renewal repeated, up to maxRepetitions
	flags       flags
	pace        pace
}

type flags uint8

const (
	renewing    flags = 1 << iota // the device has not confirmed the last renewal
	notified                      // the last confirmation was a notification
	onTrial                       // silence has caused a renewal, and the next two notifications will show whether rightly
	afterOutage                   // the renewal that a hint has called for needs no allowance

	// Only a RenewalState that is learning has the remaining flags.

	retried // the current silence has caused more than one renewal
	// patient lengthens the waits, and changes with each proven loss. Otherwise a healthy device whose bursts always begin
	// just after the wait would appear to prove one loss after another.
	patient
	steady // the last gap between two notifications was close to the usual interval

	basicFlags    = renewing | notified | onTrial | afterOutage
	learningFlags = retried | patient | steady
)

func (s *RenewalState) has(f flags) bool { return s.flags&f != 0 }

// isFruitless reports whether silence has caused a renewal, and no notification has arrived since.
func (s *RenewalState) isFruitless() bool { return s.has(onTrial) && !s.has(notified) }

// instant is a time in Unix seconds, rounded up. The value 0 means that no time is set.
type instant uint32

func instantOf(t time.Time) instant {
	return instant(min(max(t.Add(time.Second-1).Unix(), 1), math.MaxUint32))
}

func (i instant) time() time.Time { return time.Unix(int64(i), 0) }

// RenewalFacts contains the information about an observation and its device on which renewal decisions are
// based.
type RenewalFacts struct {
	Now time.Time
	// Confirmed is the time of the last notification, or of the response that started the observation.
	Confirmed time.Time
	// Serving is the time at which this node started serving the device. Notifications before that time
	// may have been lost.
	Serving time.Time
	// Heard is the time of the device's last message. For an end device behind a gateway, it is the
	// time of the gateway's last message.
	Heard time.Time
	// Window is how long the device stays awake after a message. 0 means that the device never sleeps.
	Window time.Duration
}

// SurelyAwakeUntil returns the latest time at which a renewal is sent to a sleeping device without another message from
// it. Many devices fall asleep well before their Window ends.
func (f *RenewalFacts) SurelyAwakeUntil() time.Time { return f.Heard.Add(f.Window / 3) }

// Notified records a notification that has arrived at f.Now. f.Confirmed is the time of the preceding confirmation, or
// zero if the observation was pending.
//
// If the notifications have returned after a renewal, the result is the hint for the device's other observations that
// have been quiet since before that renewal. That takes two notifications, because some clients send one after each
// Observe request.
func (s *RenewalState) Notified(f *RenewalFacts) (forOthers RenewalHint) {
	gap := f.Now.Sub(f.Confirmed)
	isOverdue := s.silenceWait != 0 && f.Now.After(s.silenceWait.time())
	isOnTime := gap <= s.expectedGap() || s.pace.interval() == 0 && f.Window != 0 && !isOverdue // pmax rests during sleep
	switch {
	case f.Confirmed.IsZero():
		s.flags &^= onTrial
	case !isOnTime && (s.has(onTrial) || isOverdue): // the silence was only a pause
		s.pace = s.pace.including(gap + quietIntervals*s.pace.interval())
		s.flags &^= onTrial
	case s.has(notified):
		if s.has(onTrial) {
			forOthers = s.noteReturn(gap)
		}
		s.flags &^= steady
		if s.pace.matches(gap) {
			s.flags |= steady
		}
		s.pace = s.pace.after(f.Confirmed, f.Now)
	}
	s.Confirm()
	if s.IsLearning() || s.renewed != 0 {
		s.flags = s.flags&^retried | notified
	}
	return forOthers
}

// noteReturn ends a trial in which two notifications have come in time, with the given gap between them. For a value that
// changes rarely and irregularly, that may be a coincidence, so nothing is refunded.
func (s *RenewalState) noteReturn(gap time.Duration) (forOthers RenewalHint) {
	if s.IsLearning() {
		s.flags ^= patient
	}
	usual := s.pace.interval()
	isRegular := s.has(steady) && s.pace.matches(gap)
	if s.maxPeriod() == 0 && usual > frequent && !isRegular {
		return SiblingHint
	}
	s.spent -= min(s.spent, refund)
	return OutageHint
}

// Confirm records that the device has responded to an Observe request, which ends any suspicion.
func (s *RenewalState) Confirm() {
	if !s.isFruitless() {
		s.flags &^= onTrial
	}
	s.hintWait = 0
	s.silenceWait = 0
	s.flags &^= renewing | notified | afterOutage
}

// Reset is called when the server makes the observation again for another reason, such as a Register. A RenewalState
// that is learning keeps its usual interval and its allowance, because the device's habits have not changed.
func (s *RenewalState) Reset() {
	if !s.IsLearning() {
		*s = RenewalState{}
	}
	s.Confirm()
	s.period = 0
}

// IsRenewing reports whether the observation has been renewed but the device has not confirmed the
// renewal yet. The device may still have the original observation.
func (s *RenewalState) IsRenewing() bool { return s.has(renewing) }

// RenewedAt returns a time less than a second before the last renewal.
func (s *RenewalState) RenewedAt() time.Time { return s.renewed.time().Add(-time.Second) }

// IsSuspected reports whether a hint or a long silence suggests that the device has lost the observation.
func (s *RenewalState) IsSuspected(now time.Time) bool { return s.hintWait != 0 || s.isSilentAt(now) }

func (s *RenewalState) isSilentAt(t time.Time) bool {
	return s.silenceWait != 0 && !t.Before(s.silenceWait.time())
}

// IsFailing reports whether the device is active but sends no notifications for this observation. The result is true if
// f.Heard is after the deadline for an overdue notification or for confirming a renewal, or if a renewal has not made the
// device respect its pmax. A hint alone is not enough evidence.
func (s *RenewalState) IsFailing(f *RenewalFacts) bool {
	if s.IsRenewing() {
		return f.Heard.After(s.renewed.time().Add(RenewalGrace))
	}
	missesPeriod := s.maxPeriod() != 0 && f.Heard.Sub(f.Confirmed) > quietPeriods*s.maxPeriod()
	return s.isSilentAt(f.Heard) || s.isFruitless() && missesPeriod
}

// Advance checks for a long silence, and reports whether the observation must be renewed now. If so, it
// counts the renewal and clears the pmax until the next call of SetPeriod. While the renewal is unconfirmed,
// call [RenewalState.Repeat] instead.
func (s *RenewalState) Advance(f *RenewalFacts) (renew bool) {
	s.noteSilence(f)
	if at := s.RenewAt(f); at.IsZero() || f.Now.Before(at) {
		return false
	}
	next := RenewalState{renewed: instantOf(f.Now), flags: renewing | s.flags&learningFlags, pace: s.pace}
	weeks := max(f.Now.Sub(s.renewed.time())/week, 0)
	next.spent = uint8(max(int(min(s.spent, allowance))-int(weeks), 0))
	if !s.has(afterOutage) {
		next.spent++
	}
	if s.isFruitless() || s.isSilentAt(f.Now) && s.expectedGap() != 0 {
		next.flags |= onTrial
	}
	if s.isFruitless() && s.isSilentAt(f.Now) && s.IsLearning() {
		next.flags |= retried
	}
	if s.isFruitless() { // in a long pause, one of several renewals may happen to come just before its end
		next.flags &^= steady
	}
	*s = next
	return true
}

// RenewAt returns the time at which the observation will be renewed unless a notification arrives
// first. It returns the zero time if nothing suggests that the observation was lost.
func (s *RenewalState) RenewAt(f *RenewalFacts) time.Time {
	if s.silenceWait == 0 {
		return s.hintDueAt(f)
	}
	return timing.Earlier(s.hintDueAt(f), s.affordableAt(s.silenceWait, allowance))
}

// affordableAt returns the first time, from the end of a wait on, at which less than limit of the allowance is spent.
func (s *RenewalState) affordableAt(wait instant, limit uint8) time.Time {
	if s.spent < limit {
		return wait.time()
	}
	weeks := time.Duration(min(s.spent, allowance) - limit + 1)
	return timing.Max(wait.time(), s.renewed.time().Add(weeks*week))
}
