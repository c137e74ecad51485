package subscriptions

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/internal/changelog"
	"dormouse/internal/timing"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
)

// Bounds of delivery.
const (
	maxBatch        = 500       // messages
	maxBatchBytes   = 256 << 10 // of their data
	maxUnsavedBytes = 256 << 10 // of a lane's dead letters; then it waits for its checkpoint

	// batchTime is about how long a batch should take, as the cursor and the status move only after it.
	batchTime = time.Second

	firstBackoff = time.Second
	maxBackoff   = time.Minute
	maxBusyWait  = time.Hour // however long a Retry-After is

	maxRefusals = 10               // in a row count as a failing target
	maxDoubt    = 10 * time.Minute // after which a refusal stands
	maxStrikes  = 5                // crashes of the target at one message that has failed before, while other shards succeed

	burstsPerSecond = 20 // into which a rate limit is divided

	// gatherTime lies between the beginnings of two attempts of a lane that has caught up. Without
	// it a busy shard pays for a read and a call for nearly each message.
	gatherTime = 25 * time.Millisecond
)

// schedule makes the decisions of one sender: which shard sends how much and when, and what
// follows from each outcome. It has no clock, goroutine or I/O. It holds no message between two
// attempts, because the log has them.
//
//	begin ─▶ the sender reads the log ─▶ load ─▶ the sender calls the target ─▶ finish
type schedule struct {
	lanes  []*lane
	turn   int            // the index of the lane that is asked first
	jitter func() float64 // from 0 up to 1
	width  target.Width

	rate    float64   // messages a second at this node; 0 is no limit
	pacedTo time.Time // when the messages so far are within the rate

	accepted  uint64    // counts the attempts in which the target accepted something
	refusals  int       // since the last of them
	halted    bool      // since then the refused messages were tried again
	holds     int       // how often since then one refused message was all that waited
	heldUntil time.Time // when that message is tried again; zero unless one waits for that
	failures  int       // in a row; while it is above 0, one attempt at a time probes the target
	outage    uint64    // counts all failures that raised failures
	probing   bool      // a probe is under way
	retryAt   time.Time // of the next probe
	busyUntil time.Time // the target has asked for no calls before
}

// attempt is one batch on its way from the log to the target.
type attempt struct {
	lane   *lane
	after  changelog.Cursor // the log is read behind it
	limit  int              // of messages
	began  time.Time
	probe  bool
	outage uint64 // schedule.outage at its beginning

	messages []feed.Message   // those that have passed the filter
	next     changelog.Cursor // behind them, and behind what else was read
	more     bool             // the log goes on behind next
}

// verdict is what finish has made of an outcome, for the status and the metrics.
type verdict struct {
	problem  string // "" if the target has accepted all, or only wants smaller batches
	setAside bool   // a message has become a dead letter; any other problem is a failure
	gone     bool   // the subscription is to be paused
}

func (s *schedule) addLane(l *lane) { s.lanes = append(s.lanes, l) }

func (s *schedule) removeLane(l *lane) {
	s.lanes = slices.DeleteFunc(s.lanes, func(other *lane) bool { return other == l })
}

// setRate changes the rate limit. What was sent ahead of the old rate is ahead of the new one.
func (s *schedule) setRate(now time.Time, rate float64) {
	if ahead := s.pacedTo.Sub(now); ahead > 0 && rate > 0 {
		s.pacedTo = now.Add(time.Duration(float64(ahead) * s.rate / rate))
	}
	s.rate = rate
}

// isFailing reports that the target has accepted nothing since its last failure.
func (s *schedule) isFailing() bool { return s.failures > 0 }

// looksFailing is isFailing, and also true while the target refuses the only message again and again.
func (s *schedule) looksFailing() bool { return s.isFailing() || s.holds > 1 }

// begin returns the next attempt. If none is due, it returns nil and the time to ask again, which
// is zero if only an event can make one due.
func (s *schedule) begin(now time.Time) (a *attempt, again time.Time) {
	if s.probing && s.isFailing() {
		return nil, again
	}
	if s.isHolding() && !s.heldUntil.After(now) {
		s.retryHeld()
	}
	again = s.heldUntil
	earliest := timing.Max(timing.Max(s.retryAt, s.busyUntil), s.pacedTo)
	for i := range s.lanes {
		index := (s.turn + i) % len(s.lanes)
		l := s.lanes[index]
		if !l.wantsAttempt() {
			continue
		}
		due := timing.Max(earliest, l.retryAt)
		if !due.After(now) {
			s.turn = index + 1
			return s.beginIn(now, l), time.Time{}
		}
		if again.IsZero() || due.Before(again) {
			again = due
		}
	}
	return nil, again
}

func (s *schedule) beginIn(now time.Time, l *lane) *attempt {
	if l.goBack {
		l.cursor, l.goBack, l.doubtSince = l.beforeDoubt, false, time.Time{}
	}
	l.unread, l.inFlight = false, true
	a := &attempt{lane: l, after: l.cursor, limit: min(l.limit, s.mostInTime(l)), began: now, probe: s.isFailing(), outage: s.outage}
	s.probing = s.probing || a.probe
	if s.rate > 0 {
		a.limit = min(a.limit, max(1, int(s.rate/burstsPerSecond)))
		// A timer that fires late costs no throughput, as long as it is late by less than a burst.
		if now.Sub(s.pacedTo) > time.Second/burstsPerSecond {
			s.pacedTo = now
		}
		s.pacedTo = s.pacedTo.Add(s.timeFor(a.limit))
	}
	return a
}

// mostInTime returns how many messages a lane may send in batchTime, or with one wait for the target.
func (s *schedule) mostInTime(l *lane) int {
	if w := s.width.Messages; !s.width.OnePerDevice {
		return (l.pace + w - 1) / w * w
	}
	return max(l.pace, s.width.Messages)
}

// countInTime is mostInTime for messages that are read: beyond the pace, no device may have two.
func (s *schedule) countInTime(l *lane, messages []feed.Message) int {
	if s.width.OnePerDevice && len(messages) > l.pace {
		for i, m := range messages {
			if slices.ContainsFunc(messages[:i], func(earlier feed.Message) bool { return earlier.Device == m.Device }) {
				return max(i, l.pace)
			}
		}
	}
	return len(messages)
}

// timeFor returns how long the rate limit takes for some messages.
func (s *schedule) timeFor(messages int) time.Duration {
	if s.rate == 0 {
		return 0
	}
	return time.Duration(float64(messages) / s.rate * float64(time.Second))
}

// load gives an attempt the messages that the log has and the filter passes. It keeps as many as
// the attempt may send, and none behind a gap. It returns true if the last one is a gap.
func (s *schedule) load(a *attempt, messages []feed.Message, next changelog.Cursor, more bool) (endsWithGap bool) {
	if len(messages) > 0 && s.isHolding() && !a.lane.doubtSince.IsZero() { // the held message keeps its place
		s.retryHeld()
		messages, next, more = nil, a.after, true
	}
	keep := s.countInTime(a.lane, messages[:min(len(messages), a.limit)])
	if i := slices.IndexFunc(messages[:keep], func(m feed.Message) bool { return m.Type == feed.TypeGap }); i >= 0 {
		keep, endsWithGap = i+1, true
	}
	if keep < len(messages) {
		messages, next, more = messages[:keep], messages[keep-1].Cursor, true
	}
	a.messages, a.next, a.more = messages, next, more
	if !endsWithGap {
		a.lane.sendingTo = next
	}
	s.pacedTo = s.pacedTo.Add(-s.timeFor(a.limit - len(messages)))
	return endsWithGap
}

// abandon ends an attempt that says nothing of the target: the log could not be read, or the
// sender has cancelled it after n messages were acknowledged.
func (s *schedule) abandon(now time.Time, a *attempt, n int) {
	s.release(a, n)
	a.lane.unread, a.lane.retryAt = true, now.Add(firstBackoff)
}

// release ends an attempt, of which the target has accepted the first n messages.
func (s *schedule) release(a *attempt, n int) {
	a.lane.inFlight, a.lane.sendingTo = false, changelog.Cursor{}
	s.probing = s.probing && !a.probe
	if n == 0 {
		return
	}
	if s.isHolding() {
		s.retryHeld()
	}
	recovered := a.lane.failed
	a.lane.acknowledge(a.messages[:n])
	s.accepted, s.refusals, s.halted, s.holds, s.failures, s.retryAt = s.accepted+1, 0, false, 0, 0, time.Time{}
	for _, l := range s.lanes {
		l.lastTry = l.lastTry || l.goBack
		l.confirmRefusals()
		if recovered { // the target fails now and then, so a failure proves nothing about a message
			l.strikes = 0
		}
	}
}

// finish ends an attempt with the results of Target.Send. For an attempt without messages they
// are 0 and nil.
func (s *schedule) finish(now time.Time, a *attempt, n int, err error) verdict {
	l := a.lane
	s.release(a, n)
	if n > 0 {
		took := max(now.Sub(a.began), time.Microsecond)
		l.pace = int(min((time.Duration(n)*batchTime+took-1)/took, maxBatch))
	}
	if n == len(a.messages) {
		l.cursor, l.unread = a.next, l.unread || a.more
		if n > 0 && !a.more {
			l.retryAt = a.began.Add(gatherTime)
		}
		if n > 0 && l.cursor.Compare(l.narrowUntil) >= 0 {
			l.limit = min(2*l.limit, maxBatch)
		}
		s.haltIfAllWasRefused(now, a)
		return verdict{}
	}
	l.unread = true
	if refused, ok := errors.AsType[*target.RefusedError](err); ok {
		return s.handleRefusal(now, a, a.messages[n:], refused)
	}
	if busy, ok := errors.AsType[*target.BusyError](err); ok {
		s.busyUntil = timing.Max(s.busyUntil, now.Add(min(busy.Wait, maxBusyWait)))
		s.backOff(now, a)
		return verdict{problem: busy.Reason}
	}
	if gone, ok := errors.AsType[*target.GoneError](err); ok {
		s.busyUntil = timing.Max(s.busyUntil, now.Add(maxBackoff)) // in case the pause cannot be stored
		s.backOff(now, a)
		return verdict{problem: gone.Reason, gone: true}
	}
	return s.handleFailure(now, a, a.messages[n:], err)
}

// handleFailure backs off. If the lane has failed before and other lanes have succeeded since, only the
// lane backs off, and sends its next message alone. That message is set aside only if the target keeps
// crashing at it: any other failure is that of a part of the target, or of the way there.
func (s *schedule) handleFailure(now time.Time, a *attempt, rest []feed.Message, err error) verdict {
	l, reason := a.lane, fmt.Sprint(err)
	_, crashed := errors.AsType[*target.CrashError](err)
	alone := l.failed && s.accepted > l.acceptedAt && !s.isFailing()
	l.failed, l.acceptedAt = true, s.accepted
	if !alone {
		s.backOff(now, a)
	} else if l.limit, l.stalls = 1, min(l.stalls+1, maxStrikes); crashed && len(rest) == 1 {
		l.strikes++
	}
	if l.strikes == maxStrikes {
		reason = fmt.Sprintf("it failed %d times while other messages were delivered: %s", 1+maxStrikes, reason)
		l.setAside(now, &rest[0], reason)
		return verdict{problem: reason, setAside: true}
	}
	l.retryAt = now.Add(firstBackoff << l.stalls)
	return verdict{problem: reason}
}

// backOff puts off the next probe. Attempts that were in flight together count as one failure.
func (s *schedule) backOff(now time.Time, a *attempt) {
	if s.isFailing() && a.outage != s.outage {
		return
	}
	wait := min(firstBackoff<<min(s.failures, 6), maxBackoff)
	s.failures, s.outage = s.failures+1, s.outage+1
	for _, l := range s.lanes {
		l.pace = 1 // a target that comes back may be slower than it was
	}
	s.retryAt = now.Add(max(firstBackoff, wait-time.Duration(s.jitter()*float64(wait/2))))
}
