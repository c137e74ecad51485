package observe

import "time"

// A device may leave a renewal unanswered, for example because its network is down. The server repeats the
// request at the device's next message. A device that never sleeps may instead show that it is back by a
// DTLS handshake alone, so a handshake leads to a repetition too. Repetitions do not count as renewals.

const (
	// repetitionPause sets the backoff of the repetitions that handshakes cause. The first repetition has no
	// pause. The next ones come at least 1, 3, 7, 15 and so on of these pauses after the renewal, so their
	// number grows only with the logarithm of the time for which the device has not responded.
	repetitionPause = 20 * time.Second
	// maxRepetitions limits the number of doublings of that backoff, which then exceeds twenty years.
	maxRepetitions = 25
	// firstCheck is the time after a renewal at which the server checks that the request is still in flight.
	firstCheck = 10 * time.Second
)

// planRepetition schedules a repetition of the unconfirmed renewal after a handshake, unless one is scheduled
// already or the device may be asleep.
func (s *RenewalState) planRepetition(f *RenewalFacts) {
	if s.hintWait != 0 || f.Window != 0 {
		return
	}
	pause := repetitionPause * (1<<min(s.repetitions, maxRepetitions) - 1)
	s.hintWait = max(instantOf(f.Now.Add(RenewalGrace)), instantOf(s.renewed.time().Add(pause)))
}

// RepeatAt returns the time at which the unconfirmed renewal will be repeated because of a handshake. It returns
// the zero time if no such repetition is scheduled.
func (s *RenewalState) RepeatAt() time.Time {
	if !s.IsRenewing() || s.hintWait == 0 {
		return time.Time{}
	}
	return s.hintWait.time()
}

// Repeat reports whether the unconfirmed renewal must be repeated now. If so, it counts the repetition.
func (s *RenewalState) Repeat(now time.Time) bool {
	if at := s.RepeatAt(); at.IsZero() || now.Before(at) {
		return false
	}
	s.hintWait = 0
	s.repetitions = min(s.repetitions, maxRepetitions-1) + 1
	return true
}

// CheckAt returns the time at which the server first checks that the request of the last renewal is still in
// flight. A restart of the server ends the retransmissions of that request, which must then be sent again.
func (s *RenewalState) CheckAt() time.Time { return s.renewed.time().Add(firstCheck) }
