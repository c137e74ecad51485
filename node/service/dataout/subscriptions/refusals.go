package subscriptions

import (
	"fmt"
	"slices"
	"time"

	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// handleRefusal reacts when a subscription's target rejects messages of a batch. If the rejection covers
// several messages, it halves the shard's batch size to isolate the offending message. If it covers a single
// message, that message normally becomes a dead letter. The argument rest holds the messages of the batch
// that the target did not accept.
func (s *schedule) handleRefusal(now time.Time, a *attempt, rest []feed.Message, refused *target.RefusedError) attemptOutcome {
	l := a.lane
	if among := min(refused.Among, len(rest)); among > 1 {
		l.limit = among / 2
		l.narrowUntil = rest[among-1].Cursor
		return attemptOutcome{}
	}
	again := l.resendable[rest[0].Cursor]
	l.lastTry = l.lastTry && again
	if l.lastTry {
		delete(l.resendable, rest[0].Cursor)
		l.makeDeadLetter(now, &rest[0], refused.Reason)
		return attemptOutcome{}
	}
	s.heldUntil = time.Time{}
	s.refusals = min(s.refusals+1, maxRefusals)
	if s.refusals == maxRefusals {
		s.retryRefused()
		l.limit = 1
		s.backOff(now, a)
		return attemptOutcome{problem: fmt.Sprintf("the target rejected %d messages in a row, so they are retried instead of becoming dead letters: %s", maxRefusals, refused.Reason)}
	}
	if !s.halted {
		// The target has responded, so it is reachable.
		s.failures = 0
		s.retryAt = time.Time{}
	}
	// The messages after a rejected message are read again and may be sent again, so use shorter
	// batches.
	l.limit = len(a.messages) - len(rest) + 1
	l.markRefusalProvisional(now, rest[0].Cursor)
	l.makeDeadLetter(now, &rest[0], refused.Reason)
	return attemptOutcome{problem: refused.Reason, setAside: !s.halted || !again}
}

// haltIfAllWasRefused schedules a retry when a subscription's target has rejected messages and no shard has
// anything else to send. Without a further message, it is unknown whether the target or the messages are at
// fault.
//
// If several messages were rejected, delivery from all shards backs off, and each retry starts with the first
// rejected message. If only one message was rejected, that message is retried after increasing pauses, and
// new messages are not delayed.
func (s *schedule) haltIfAllWasRefused(now time.Time, a *attempt) {
	busy := func(l *lane) bool { return l.unread || l.inFlight }
	switch {
	case s.refusals == 0 || s.isHolding() || slices.ContainsFunc(s.lanes, busy):
	case s.refusals == 1:
		s.heldUntil = now.Add(min(firstBackoff<<min(s.holds, 6), maxBackoff))
		s.holds++
		s.halted = true
	case s.retryRefused():
		s.refusals = 0
		s.halted = true
		s.backOff(now, a)
	}
}

func (s *schedule) isHolding() bool { return !s.heldUntil.IsZero() }

// retryHeld makes a subscription resend its single rejected message now, instead of waiting for the end of
// the pause that haltIfAllWasRefused has set.
func (s *schedule) retryHeld() {
	s.heldUntil = (time.Time{})
	s.refusals = 0
	if !s.retryRefused() {
		s.holds = 0 // another node has become the leader of the message's shard
	}
}

// retryRefused makes a subscription resend, in every shard, the rejected messages for which the target itself
// may have been at fault. It reports whether there were any such messages.
func (s *schedule) retryRefused() (found bool) {
	for _, l := range s.lanes {
		l.lastTry = false
		if !l.doubtSince.IsZero() {
			l.goBack = true
			l.unread = true
			found = true
		}
	}
	return found
}
