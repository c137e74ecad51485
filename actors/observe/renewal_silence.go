package observe

import (
	"cmp"
	"math"
	"time"

	"dormouse/internal/util/timing"
)

const (
	// A silence is too long after this many usual intervals, or after this many maximum periods.
	quietIntervals = 3
	quietPeriods   = 2
	// shortestSilence leaves a frequent notification the time for two retransmissions.
	shortestSilence = 15 * time.Second
	// longestSilence applies if nothing is known about when the next notification should come.
	longestSilence = week
	// retryFactor lengthens the silence after a renewal that has brought no notification. The server tries once more,
	// because the device may have lost the observation again at once.
	retryFactor = 4
	// longestWait limits how long the server waits for an overdue notification after it has heard the device.
	longestWait = time.Hour
)

func seconds(d time.Duration) uint32 { return uint32(min(max(d/time.Second, 0), math.MaxUint32/2)) }

// SetPeriod sets the observation's effective pmax, or 0 if it has none. A changed pmax could make the
// observation look lost almost immediately. If it would be overdue within one period, the device is therefore
// given two full periods from now to send a notification.
func (s *RenewalState) SetPeriod(period time.Duration, f *RenewalFacts) {
	if s.period == seconds(period) {
		return
	}
	s.period = seconds(period)
	s.silenceWait = 0
	if at := s.PeriodMissedAt(f); !at.IsZero() && at.Before(f.Now.Add(period)) {
		s.silenceWait = instantOf(f.Now.Add(quietPeriods * s.maxPeriod()))
	}
}

// maxPeriod returns the pmax, or 0 if there is none or the device usually exceeds it by far.
func (s *RenewalState) maxPeriod() time.Duration {
	period := time.Duration(s.period) * time.Second
	if s.pace.interval() > quietIntervals*period {
		return 0
	}
	return period
}

// expectedGap returns the time within which a working observation notifies, or 0 if that is unknown.
func (s *RenewalState) expectedGap() time.Duration {
	if interval := cmp.Or(s.pace.interval(), s.maxPeriod()); interval != 0 {
		return interval*3/2 + time.Second
	}
	return 0
}

// extraWait returns the time that the flag patient adds to each wait.
func (s *RenewalState) extraWait() time.Duration {
	if s.has(patient) {
		return s.expectedGap()
	}
	return 0
}

// stretch lengthens a tolerated silence according to the outcome of the last renewal.
func (s *RenewalState) stretch(silence time.Duration) time.Duration {
	switch {
	case !s.isFruitless():
		return silence + s.extraWait()
	case s.has(retried), !s.IsLearning() && s.spent > 1, silence > longestSilence/retryFactor:
		return max(silence, longestSilence)
	}
	return retryFactor * silence
}

// toleratedSilence returns how long the observation may be quiet, regardless of its pmax.
func (s *RenewalState) toleratedSilence() time.Duration {
	usual := s.pace.interval()
	if usual == 0 {
		return max(longestSilence, s.expectedGap())
	}
	return min(s.stretch(max(quietIntervals*usual, shortestSilence)), max(longestSilence, s.expectedGap()))
}

// PeriodMissedAt returns the time at which the observation has been quiet for too long for its pmax. It returns the zero
// time if no pmax applies.
func (s *RenewalState) PeriodMissedAt(f *RenewalFacts) time.Time {
	if s.maxPeriod() == 0 {
		return time.Time{}
	}
	return timing.Max(f.Confirmed, f.Serving).Add(s.stretch(quietPeriods * s.maxPeriod()))
}

// OverdueAt returns the time at which the observation has been quiet for too long.
func (s *RenewalState) OverdueAt(f *RenewalFacts) time.Time {
	return timing.Earlier(s.PeriodMissedAt(f), f.Confirmed.Add(s.toleratedSilence()))
}

// noteSilence starts the wait for a renewal if the silence calls for one.
func (s *RenewalState) noteSilence(f *RenewalFacts) {
	if s.silenceWait != 0 {
		return
	}
	missed := s.PeriodMissedAt(f)
	at := s.deadlineByPace(f)
	switch {
	case missed.IsZero():
	case f.Window == 0 && (!at.IsZero() || !f.Now.Before(missed)):
		at = timing.Earlier(at, missed)
	case f.Window != 0 && !f.Heard.Before(missed): // the device may have been asleep until this message
		at = timing.Earlier(at, f.Heard.Add(min(quietPeriods*s.maxPeriod(), f.Window)))
	}
	if !at.IsZero() {
		s.silenceWait = instantOf(at.Truncate(time.Second))
	}
}

// deadlineByPace returns the time by which a notification must arrive, given the device's last message. It returns the
// zero time if that message came too early to raise a suspicion.
func (s *RenewalState) deadlineByPace(f *RenewalFacts) time.Time {
	usual := s.pace.interval()
	overdue := f.Confirmed.Add(s.toleratedSilence())
	// The message may be the first after a sleep or an outage, so the device gets the time to notify.
	wait := s.expectedGap() + s.extraWait()
	switch {
	case usual == 0 && f.Heard.Before(overdue), f.Heard.Sub(f.Confirmed) <= usual*5/4:
		return time.Time{}
	case usual == 0:
		return f.Heard
	case f.Window == 0:
		wait = min(wait, longestWait)
	case overdue.After(f.SurelyAwakeUntil()):
		return time.Time{}
	case usual < f.Window:
		wait = min(wait, f.Window)
	default: // it notifies at most once in a wake-up
		wait = min(RenewalGrace, f.Window/3)
	}
	return timing.Max(overdue, f.Heard.Add(wait))
}
