package renewal

import (
	"cmp"
	"math"
	"time"
)

const (
	// Grace is the time that a device is given after a DTLS handshake to register or to send its queued
	// notifications, before its observations are renewed.
	Grace = 3 * time.Second

	// freeRenewals is the number of times that an observation is renewed without a pause between
	// renewals.
	freeRenewals = 2
	// firstPause is the initial backoff between renewals of an observation, measured in registration
	// lifetimes. It applies once the observation has been renewed freeRenewals times, and doubles with each
	// further renewal. A device contacts the server at least once per lifetime, so at least this many
	// wake-ups pass without a renewal.
	firstPause = 10
	// longestPause is the limit at which the backoff between renewals of an observation stops doubling. It
	// shortens a longer initial backoff (see firstPause) only after that many DTLS handshakes.
	longestPause = 7 * day
	// firstSession is how long a device must use one DTLS session before the handshake of that session ends the
	// backoff. Such a device does not perform a handshake at each wake-up, so the handshake probably means a loss.
	// The time doubles with each further renewal, up to longestSession.
	firstSession   = 10 * time.Minute
	longestSession = day
	// restartPause caps the backoff before an observation is renewed, if the renewal is triggered by a DTLS
	// handshake after a server restart.
	restartPause = day
	// firstRun is how many pmax periods a device must have notified on time for the third renewal of an
	// observation to skip the backoff. When such a reliable device stops notifying, it has probably lost the
	// observation. The required number doubles with each further renewal, so a device that notifies only in
	// bursts eventually gets the backoff.
	firstRun = 10
	// maxCount caps State.count, the number of times that an observation has been renewed. The backoff
	// doubles with each renewal, and this many doublings reach longestPause even for the shortest
	// registration lifetime.
	maxCount = 20

	day = 24 * time.Hour
)

// State holds the renewal state of one observation. The zero value is a confirmed observation that has
// no pmax and has never been renewed.
type State struct {
	period uint32 // the effective pmax in seconds; 0 if there is none

	// handshakeWait and periodWait are the times at which the wait after a handshake and the wait after
	// a missed pmax end. Each is 0 unless that sign of a loss has occurred. During a backoff,
	// handshakeWait follows the latest handshake. While a renewal is unconfirmed, handshakeWait is the time
	// at which a handshake has that renewal repeated.
	handshakeWait, periodWait instant

	renewed instant // the time of the last renewal
	count   uint8   // number of renewals since the device registered
	// handshakes is the number of DTLS handshakes since the last renewal, up to firstPause. While that
	// renewal is unconfirmed, it counts only the handshakes that have led to a repetition, up to maxRepetitions.
	handshakes uint8
	flags      flags
	assumed    bool // by Assume; it is never stored
}

type flags uint8

const (
	renewing     flags = 1 << iota // the device has not confirmed the last renewal
	notified                       // a notification has arrived since the last renewal
	punctual                       // each such notification has arrived within twice the pmax
	afterRestart                   // the server restarted between the last notification and the handshake
	allFlags     = 1<<iota - 1
)

// instant is a time in Unix seconds, rounded up. The value 0 means that no time is set.
type instant uint32

func instantOf(t time.Time) instant {
	return instant(min(max(t.Add(time.Second-1).Unix(), 1), math.MaxUint32))
}

func (i instant) time() time.Time { return time.Unix(int64(i), 0) }

// Facts contains the information about an observation and its device on which renewal decisions are
// based.
type Facts struct {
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
	// Lifetime is the lifetime of the device's registration. 0 means that the registration does not
	// expire.
	Lifetime time.Duration
}

// Assume estimates an observation's renewal State for a cluster whose data format is too old to store it. The
// arguments are the observation's pmax, the time of its creation, and the time of its last confirmation. The
// estimate is conservative: it applies the longest backoff, counted from the creation. An earlier renewal
// happens only if the device has probably lost the observation.
func Assume(period time.Duration, since, confirmed time.Time) State {
	s := State{period: seconds(period), renewed: instantOf(since), count: maxCount, assumed: true}
	if confirmed.After(since) {
		s.flags = notified | punctual
	}
	return s
}

func seconds(d time.Duration) uint32 { return uint32(min(max(d/time.Second, 0), math.MaxUint32/2)) }

// SetPeriod sets the observation's effective pmax, or 0 if it has none. A changed pmax could make the
// observation look lost almost immediately. If it would be overdue within one period, the device is therefore
// given two full periods from now to send a notification.
func (s *State) SetPeriod(period time.Duration, f *Facts) {
	if s.period == seconds(period) {
		return
	}
	s.period, s.periodWait = seconds(period), 0
	if at := s.OverdueAt(f); !at.IsZero() && at.Before(f.Now.Add(period)) {
		s.periodWait = instantOf(f.Now.Add(s.twoPeriods()))
	}
}

func (s *State) twoPeriods() time.Duration { return 2 * time.Duration(s.period) * time.Second }

// Handshake records a full DTLS handshake, which is a sign that the device may have lost the
// observation. The caller must not report resumed sessions, which are no such sign.
func (s *State) Handshake(f *Facts) {
	if s.IsRenewing() {
		s.planRepetition(f)
		return
	}
	if s.handshakeWait == 0 || s.renewed.time().Add(s.handshakePause(f.Lifetime)).After(f.Now) {
		s.handshakeWait = instantOf(f.Now.Add(Grace))
	}
	if s.renewed != 0 {
		s.handshakes = min(s.handshakes, firstPause-1) + 1
	}
	if f.Confirmed.Before(f.Serving) {
		s.flags |= afterRestart
	}
}

// ServerRestarted records the device's first registration Update or resumed handshake after a server restart, for a
// device that can reconnect without a full DTLS handshake. Like a full handshake, this suggests that the device may have
// lost the observation. It is ignored if the observation has been confirmed since the restart.
func (s *State) ServerRestarted(f *Facts) {
	if f.Confirmed.Before(f.Serving) && !s.IsRenewing() {
		s.Handshake(f)
	}
}

// Restored records that the server's data was restored from a backup. The observation may have been replaced
// on the device after the backup was made. It is therefore renewed without backoff, unless a notification
// confirms it first.
func (s *State) Restored(f *Facts) {
	s.Handshake(f)
	s.flags |= afterRestart | notified
}

// UnknownToken records that the device sent a notification whose token matches none of the server's
// observations. This observation may then have been replaced, so it is renewed as after [State.Restored].
// Nothing happens if the observation has been confirmed since this node began to serve the device, which
// limits the cost to one renewal per restart.
func (s *State) UnknownToken(f *Facts) {
	if f.Confirmed.Before(f.Serving) && !s.IsRenewing() {
		s.Restored(f)
	}
}

// Notified records a notification that arrived at the time now, which confirms the observation.
// previous is the time of the preceding confirmation.
func (s *State) Notified(now, previous time.Time) {
	if s.Confirm(); s.count == 0 {
		return
	}
	switch {
	case now.Sub(previous) > s.twoPeriods():
		s.flags &^= punctual
	case s.flags&notified == 0:
		s.flags |= punctual
	}
	s.flags |= notified
}

// Confirm records that the device has confirmed the observation, for example by responding to an
// Observe request. It clears all signs of a loss.
func (s *State) Confirm() {
	s.handshakeWait, s.periodWait = 0, 0
	s.flags &^= renewing | afterRestart
}

// IsWatched reports whether the observation needs calls of Advance, because it has a pmax or is waiting
// after a handshake.
func (s *State) IsWatched() bool { return s.period != 0 || s.handshakeWait != 0 }

// IsRenewing reports whether the observation has been renewed but the device has not confirmed the
// renewal yet. The device may still have the original observation.
func (s *State) IsRenewing() bool { return s.flags&renewing != 0 }

// HasSign reports whether a handshake or a missed pmax has suggested, since the last confirmation, that
// the device has lost the observation.
func (s *State) HasSign() bool { return s.handshakeWait != 0 || s.periodWait != 0 }

// IsFailing reports whether the device is active but sends no notifications for this observation. The
// argument heard is the time of the device's last message of any kind. The result is true if that message
// came after the deadline for an overdue notification (pmax), or after the deadline for confirming a renewal.
// A DTLS handshake alone is not enough evidence.
func (s *State) IsFailing(heard time.Time) bool {
	return s.periodWait != 0 && !heard.Before(s.periodWait.time()) || s.IsRenewing() && heard.After(s.renewed.time().Add(Grace))
}

// IsPostponed reports whether a backoff delays the renewal that a DTLS handshake has called for, although the
// device has kept using that session. The argument heard is the time of the device's last message, which counts
// only if it came more than wakeUp after the handshake. A device that performs a handshake at each wake-up
// therefore never qualifies.
func (s *State) IsPostponed(heard time.Time, wakeUp time.Duration) bool {
	return s.count >= freeRenewals && s.handshakeWait != 0 && !s.IsRenewing() &&
		heard.After(s.handshakeWait.time().Add(wakeUp))
}

// OverdueAt returns the time at which the observation becomes overdue, which is when twice its pmax has
// passed without a notification. It returns the zero time if the observation has no pmax.
func (s *State) OverdueAt(f *Facts) time.Time {
	if s.period == 0 {
		return time.Time{}
	}
	if f.Confirmed.Before(f.Serving) {
		return f.Serving.Add(s.twoPeriods())
	}
	return f.Confirmed.Add(s.twoPeriods())
}

// Advance checks for a missed pmax, and reports whether the observation must be renewed now. If so, it
// counts the renewal and clears the pmax until the next call of SetPeriod. While the renewal is unconfirmed,
// call [State.Repeat] instead.
func (s *State) Advance(f *Facts) (renew bool) {
	switch overdue := s.OverdueAt(f); {
	case overdue.IsZero(), s.periodWait != 0, f.Now.Before(overdue):
	case f.Window == 0:
		s.periodWait = instantOf(overdue.Truncate(time.Second))
	case !f.Heard.Before(overdue):
		// The device may have been asleep until this message. Wait for two periods, or until it falls
		// asleep again if that is sooner.
		s.periodWait = instantOf(f.Heard.Add(min(s.twoPeriods(), f.Window)))
	}
	if at := s.RenewAt(f); at.IsZero() || f.Now.Before(at) {
		return false
	}
	*s = State{renewed: instantOf(f.Now), count: min(s.count+1, maxCount), flags: renewing}
	return true
}

// RenewAt returns the time at which the observation will be renewed unless a notification arrives
// first. It returns the zero time if there is no sign that the observation was lost.
func (s *State) RenewAt(f *Facts) (at time.Time) {
	consider := func(wait instant, pause time.Duration) {
		if wait == 0 {
			return
		}
		end := wait.time()
		if pause > 0 && s.renewed.time().Add(pause).After(end) {
			end = s.renewed.time().Add(pause)
		}
		if at.IsZero() || end.Before(at) {
			at = end
		}
	}
	if s.HasSign() {
		consider(s.handshakeWait, s.handshakePause(f.Lifetime))
		consider(s.periodWait, s.periodPause(f))
		if s.hasLongSession(f.Heard) {
			consider(instantOf(f.Heard.Truncate(time.Second)), 0)
		}
	}
	return at
}

// AwaitsHandshakeGrace reports whether the observation will be renewed, without further backoff, as soon as
// the short wait after a DTLS handshake ([Grace]) ends.
func (s *State) AwaitsHandshakeGrace(f *Facts) bool {
	return s.handshakeWait != 0 && !s.RenewAt(f).After(s.handshakeWait.time())
}

func (s *State) handshakePause(lifetime time.Duration) time.Duration {
	switch {
	case s.flags&afterRestart != 0 && s.flags&notified != 0:
		return 0
	case s.flags&afterRestart != 0:
		return min(s.pause(lifetime), restartPause)
	case s.handshakes >= firstPause: // the device wakes up much more often than its lifetime requires
		return min(s.pause(lifetime), longestPause)
	}
	return s.pause(lifetime)
}

// hasLongSession reports whether the device was heard so long after its latest DTLS handshake that the backoff
// ends (see firstSession).
func (s *State) hasLongSession(heard time.Time) bool {
	session := min(firstSession<<max(int(min(s.count, maxCount))-freeRenewals, 0), longestSession)
	return s.handshakeWait != 0 && !heard.Before(s.handshakeWait.time().Add(session))
}

func (s *State) periodPause(f *Facts) time.Duration {
	if s.flags&punctual != 0 && (s.assumed || s.hasLongRun(f.Confirmed)) {
		return 0 // the device has respected its pmax before, so its silence proves the loss
	}
	return s.pause(f.Lifetime)
}

// hasLongRun reports whether the observation kept working long enough after its last renewal for the next
// renewal to skip the backoff (see firstRun). The argument confirmed is the time of the last notification.
func (s *State) hasLongRun(confirmed time.Time) bool {
	periods := int64(firstRun) << max(int(min(s.count, maxCount))-freeRenewals, 0)
	return confirmed.Unix()-int64(s.renewed) >= periods*int64(s.period)
}

// pause returns the minimum time between the last renewal of the observation and the next, for a device
// with the given registration lifetime.
func (s *State) pause(lifetime time.Duration) time.Duration {
	if s.count < freeRenewals {
		return 0
	}
	pause := firstPause * min(cmp.Or(lifetime, day), 365*day)
	for n := s.count; n > freeRenewals && pause < longestPause; n-- {
		pause = min(2*pause, longestPause)
	}
	return pause
}
