package subscriptions

import (
	"fmt"
	"slices"
	"time"

	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
)

// handleRefusal halves a refused batch, or sets a single message aside. rest is what the target
// has not accepted.
func (s *schedule) handleRefusal(now time.Time, a *attempt, rest []feed.Message, refused *target.RefusedError) verdict {
	l := a.lane
	if among := min(refused.Among, len(rest)); among > 1 {
		l.limit, l.narrowUntil = among/2, rest[among-1].Cursor
		return verdict{}
	}
	again := l.resendable[rest[0].Cursor]
	if l.lastTry = l.lastTry && again; l.lastTry {
		delete(l.resendable, rest[0].Cursor)
		l.setAside(now, &rest[0], refused.Reason)
		return verdict{}
	}
	s.heldUntil = time.Time{}
	if s.refusals = min(s.refusals+1, maxRefusals); s.refusals == maxRefusals {
		s.retryRefused()
		l.limit = 1
		s.backOff(now, a)
		return verdict{problem: fmt.Sprintf("the target has refused %d messages in a row, so they are tried again: %s", maxRefusals, refused.Reason)}
	}
	if !s.halted {
		s.failures, s.retryAt = 0, time.Time{} // the target has answered
	}
	// What follows a refused message is read again, and may be sent again, so batches get shorter.
	l.limit = len(a.messages) - len(rest) + 1
	l.doubtRefusal(now, rest[0].Cursor)
	l.setAside(now, &rest[0], refused.Reason)
	return verdict{problem: refused.Reason, setAside: !s.halted || !again}
}

// haltIfAllWasRefused acts when the target has refused messages, and no lane has another one that could
// show that it works. After several refusals it backs off, and each probe begins with the first of them.
// A single message is held: it is tried again after growing pauses, but delays no new one.
func (s *schedule) haltIfAllWasRefused(now time.Time, a *attempt) {
	busy := func(l *lane) bool { return l.unread || l.inFlight }
	switch {
	case s.refusals == 0 || s.isHolding() || slices.ContainsFunc(s.lanes, busy):
	case s.refusals == 1:
		s.heldUntil, s.holds, s.halted = now.Add(min(firstBackoff<<min(s.holds, 6), maxBackoff)), s.holds+1, true
	case s.retryRefused():
		s.refusals, s.halted = 0, true
		s.backOff(now, a)
	}
}

func (s *schedule) isHolding() bool { return !s.heldUntil.IsZero() }

// retryHeld ends the pause of the held message.
func (s *schedule) retryHeld() {
	if s.heldUntil, s.refusals = (time.Time{}), 0; !s.retryRefused() {
		s.holds = 0 // another node leads its shard
	}
}

// retryRefused makes the lanes go back whose refusals are in doubt, and reports whether there are any.
func (s *schedule) retryRefused() (found bool) {
	for _, l := range s.lanes {
		if l.lastTry = false; !l.doubtSince.IsZero() {
			l.goBack, l.unread, found = true, true, true
		}
	}
	return found
}
