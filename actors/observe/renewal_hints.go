package observe

import "time"

// A RenewalHint is an event after which a device may have lost its observations. It has an observation renewed after
// [RenewalGrace], without waiting for a long silence.
type RenewalHint uint8

const (
	NoHint RenewalHint = iota
	// HandshakeHint is a DTLS handshake that has not resumed a session. Some healthy devices make one at each wake-up.
	HandshakeHint
	// SiblingHint is a probable loss of another observation of the device.
	SiblingHint
	// RestartHint is the device's first contact since this node began to serve it, if that needed no full handshake.
	// The renewal needs no allowance.
	RestartHint
	// OutageHint is evidence that the device has lost or replaced observations. The renewal needs no allowance.
	OutageHint
)

const (
	// hintAllowance is the part of the allowance that hints may use. The rest is kept for long silences.
	hintAllowance = 2
	// longSession is how long a device must use one DTLS session to show that it does not make one at each wake-up.
	longSession = 10 * time.Minute
)

// NoteHint records a hint that has come after the observation's last confirmation.
func (s *RenewalState) NoteHint(h RenewalHint, f *RenewalFacts) {
	if s.IsRenewing() {
		if h == HandshakeHint {
			s.planRepetition(f)
		}
		return
	}
	if h == RestartHint && s.hintWait.time().After(f.Serving.Add(RenewalGrace)) { // a handshake has come before that contact
		return
	}
	if !s.AwaitsGrace(f) {
		s.hintWait = instantOf(f.Now.Add(RenewalGrace))
	}
	// A handshake after a restart needs no allowance either, but only once a day for an observation without notifications.
	if h == OutageHint || h == RestartHint || f.Confirmed.Before(f.Serving) && (s.has(notified) || f.Now.Sub(s.renewed.time()) >= day) {
		s.flags |= afterOutage
	}
}

// hintDueAt returns the time at which a hint has the observation renewed, or the zero time if there is no hint.
func (s *RenewalState) hintDueAt(f *RenewalFacts) time.Time {
	switch {
	case s.hintWait == 0:
		return time.Time{}
	case s.has(afterOutage):
		return s.hintWait.time()
	case s.expectedGap() == 0 && f.Heard.Sub(s.hintWait.time()) >= longSession: // silence would take a week to tell
		return s.affordableAt(s.hintWait, hintAllowance+1)
	}
	return s.affordableAt(s.hintWait, hintAllowance)
}

// AwaitsGrace reports whether the observation will be renewed as soon as the [RenewalGrace] after a hint ends.
func (s *RenewalState) AwaitsGrace(f *RenewalFacts) bool {
	return s.hintWait != 0 && !s.hintDueAt(f).After(s.hintWait.time())
}

// IsPostponed reports whether the allowance delays the renewal that a hint has called for, and no missing notification
// would reveal the loss either. The argument heard is the time of the device's last message, which counts only if it came
// more than wakeUp after the hint. A device that performs a handshake at each wake-up therefore never qualifies.
func (s *RenewalState) IsPostponed(heard time.Time, wakeUp time.Duration) bool {
	return s.spent >= hintAllowance && s.hintWait != 0 && !s.IsRenewing() && s.expectedGap() == 0 &&
		heard.After(s.hintWait.time().Add(wakeUp))
}
