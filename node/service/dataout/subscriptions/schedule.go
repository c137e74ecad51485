package subscriptions

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/internal/util/timing"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// These constants control the batch sizes, retries and pacing of delivery.
const (
	maxBatch        = 500       // messages in a batch
	maxBatchBytes   = 256 << 10 // bytes of message data in a batch
	maxUnsavedBytes = 256 << 10 // bytes of unsaved dead letters at which a lane waits for its checkpoint

	// batchTime is the desired duration of one batch. It is short because the cursor and the status
	// advance only after a batch has finished.
	batchTime = time.Second

	firstBackoff = time.Second
	maxBackoff   = time.Minute
	maxBusyWait  = time.Hour // longest Retry-After delay that is honoured

	maxRefusals = 10               // consecutive rejections after which the target counts as failing
	maxDoubt    = 10 * time.Minute // time after which a provisional rejection becomes final
	maxStrikes  = 5                // further target crashes, while other shards succeed, that make a message a dead letter

	burstsPerSecond = 20 // a rate limit is spread over this many bursts per second

	// gatherTime is the minimum interval between two delivery attempts from a shard, once the subscription
	// has caught up with that shard's change log. It lets messages accumulate into batches. Without it, a
	// busy shard would need a log read and a call to the target for almost every message.
	gatherTime = 25 * time.Millisecond
)

// schedule is the state machine that makes the decisions for one sender: which shard sends a batch, how
// large the batch is, when it is sent, and how to react to its result. It uses no clock, goroutines or
// I/O. It keeps no messages between attempts, because they can be read from the log again. An attempt
// has these steps:
//
//	begin ─▶ the sender reads the log ─▶ load ─▶ the sender calls the target ─▶ finish
type schedule struct {
	lanes  []*lane
	turn   int            // index of the lane that is considered first for the next attempt
	jitter func() float64 // returns a random number in [0, 1)
	width  target.Width

	rate    float64   // this node's rate limit in messages per second; 0 means unlimited
	pacedTo time.Time // when the rate limit will allow the next batch

	accepted  uint64    // number of attempts in which the target accepted a message
	refusals  int       // rejections since the target last accepted a message
	halted    bool      // rejected messages have been scheduled for a retry since the last acceptance
	holds     int       // times since the last acceptance that a single rejected message was all that was left
	heldUntil time.Time // when that single ("held") message is retried; zero if no message is held
	failures  int       // consecutive failures; while positive, only one attempt at a time probes the target
	outage    uint64    // incremented together with failures, but never reset
	probing   bool      // a probe attempt is in progress
	retryAt   time.Time // earliest start of the next probe
	busyUntil time.Time // the target has asked not to be called before this time
}

// attempt is one attempt to read a batch of messages from a shard's change log and deliver it to the
// target.
type attempt struct {
	lane   *lane
	after  changelog.Cursor // the log is read starting after this position
	limit  int              // maximum number of messages
	began  time.Time
	probe  bool
	outage uint64 // value of schedule.outage when the attempt began

	messages []feed.Message   // the messages that passed the filter
	next     changelog.Cursor // position after these messages and any that were filtered out
	more     bool             // the log has more messages after next
}

// attemptOutcome summarizes the result of a delivery attempt for the subscription's status and metrics.
type attemptOutcome struct {
	problem  string // empty if the target accepted all messages, or the batch is only being split
	setAside bool   // a message became a dead letter; otherwise, a problem counts as a failure
	gone     bool   // the target is permanently gone, so the subscription must be paused
}

func (s *schedule) addLane(l *lane) { s.lanes = append(s.lanes, l) }

func (s *schedule) removeLane(l *lane) {
	s.lanes = slices.DeleteFunc(s.lanes, func(other *lane) bool { return other == l })
}

// setRate changes the subscription's rate limit, in messages per second. If messages were sent ahead of the
// old rate, the wait that compensates for them is recalculated at the new rate.
func (s *schedule) setRate(now time.Time, rate float64) {
	if ahead := s.pacedTo.Sub(now); ahead > 0 && rate > 0 {
		s.pacedTo = now.Add(time.Duration(float64(ahead) * s.rate / rate))
	}
	s.rate = rate
}

// isFailing reports whether the target has failed and has not accepted a message since.
func (s *schedule) isFailing() bool { return s.failures > 0 }

// looksFailing reports whether the status should show the target as failing. This is the case if
// isFailing is true, or if the target has repeatedly rejected the only waiting message.
func (s *schedule) looksFailing() bool { return s.isFailing() || s.holds > 1 }

// begin starts and returns the subscription's next delivery attempt, if one is due. Otherwise it returns nil
// and the time at which to call begin again. A zero time means that nothing becomes due until an event
// occurs, such as a new change in the log.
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

// beginIn starts a delivery attempt from the shard that l tracks. It chooses the batch size, and counts that
// size against the subscription's rate limit.
func (s *schedule) beginIn(now time.Time, l *lane) *attempt {
	if l.goBack {
		l.cursor = l.beforeDoubt
		l.goBack = false
		l.doubtSince = time.Time{}
	}
	l.unread = false
	l.inFlight = true
	a := &attempt{lane: l, after: l.cursor, limit: min(l.limit, s.maxBatchSize(l)), began: now, probe: s.isFailing(), outage: s.outage}
	s.probing = s.probing || a.probe
	if s.rate > 0 {
		a.limit = min(a.limit, max(1, int(s.rate/burstsPerSecond)))
		// Reset pacedTo only if it is more than one burst in the past, so that a timer that fires
		// slightly late does not reduce the throughput.
		if now.Sub(s.pacedTo) > time.Second/burstsPerSecond {
			s.pacedTo = now
		}
		s.pacedTo = s.pacedTo.Add(s.timeFor(a.limit))
	}
	return a
}

// maxBatchSize returns how many messages from the shard that l tracks the subscription's target is expected to
// accept within batchTime. The result is never less than the number of messages that the target can accept in
// one round trip.
func (s *schedule) maxBatchSize(l *lane) int {
	if w := s.width.Messages; !s.width.OnePerDevice {
		return (l.pace + w - 1) / w * w
	}
	return max(l.pace, s.width.Messages)
}

// countInTime returns how many of the given messages to send in one batch, so that the batch finishes in
// about batchTime. Normally that is all of them. Some targets, however, accept only one message per device in
// each round trip. For those, the batch ends before the first repeated device, but is never cut below l.pace,
// the number of messages that the target is known to accept in time.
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

// timeFor returns how long it takes to send the given number of messages at the rate limit, or 0 if
// there is no limit.
func (s *schedule) timeFor(messages int) time.Duration {
	if s.rate == 0 {
		return 0
	}
	return time.Duration(float64(messages) / s.rate * float64(time.Second))
}

// load fills a delivery attempt with messages that were read from the change log and passed the
// subscription's filter. It takes at most the attempt's batch size, and stops after a gap message (a report
// of lost changes). It reports whether the batch ends with a gap message.
func (s *schedule) load(a *attempt, messages []feed.Message, next changelog.Cursor, more bool) (endsWithGap bool) {
	if len(messages) > 0 && s.isHolding() && !a.lane.doubtSince.IsZero() { // resend the held message first, to preserve the order
		s.retryHeld()
		messages = nil
		next = a.after
		more = true
	}
	keep := s.countInTime(a.lane, messages[:min(len(messages), a.limit)])
	if i := slices.IndexFunc(messages[:keep], func(m feed.Message) bool { return m.Type == feed.TypeGap }); i >= 0 {
		keep = i + 1
		endsWithGap = true
	}
	if keep < len(messages) {
		messages, next, more = messages[:keep], messages[keep-1].Cursor, true
	}
	a.messages = messages
	a.next = next
	a.more = more
	if !endsWithGap {
		a.lane.sendingTo = next
	}
	s.pacedTo = s.pacedTo.Add(-s.timeFor(a.limit - len(messages)))
	return endsWithGap
}

// abandon ends a delivery attempt without counting it as a failure of the subscription's target. It is used
// if the change log could not be read, or if the attempt was cancelled. n is the number of messages that the
// target had acknowledged by then.
func (s *schedule) abandon(now time.Time, a *attempt, n int) {
	s.release(a, n)
	a.lane.unread = true
	a.lane.retryAt = now.Add(firstBackoff)
}

// release marks an attempt as ended, and records that the target has accepted its first n messages. If
// n is positive, the schedule's failure and rejection counters are reset.
func (s *schedule) release(a *attempt, n int) {
	a.lane.inFlight = false
	a.lane.sendingTo = changelog.Cursor{}
	s.probing = s.probing && !a.probe
	if n == 0 {
		return
	}
	if s.isHolding() {
		s.retryHeld()
	}
	recovered := a.lane.failed
	a.lane.acknowledge(a.messages[:n])
	s.accepted++
	s.refusals = 0
	s.halted = false
	s.holds = 0
	s.failures = 0
	s.retryAt = time.Time{}
	for _, l := range s.lanes {
		l.lastTry = l.lastTry || l.goBack
		l.confirmRefusals()
		if recovered { // the target fails intermittently, so its failures cannot be blamed on a message
			l.strikes = 0
		}
	}
}

// finish ends a delivery attempt, decides how delivery from its shard continues, and returns a summary for
// the subscription's status. n and err are the results of Target.Send, or 0 and nil if the attempt had no
// messages.
func (s *schedule) finish(now time.Time, a *attempt, n int, err error) attemptOutcome {
	l := a.lane
	s.release(a, n)
	if n > 0 {
		took := max(now.Sub(a.began), time.Microsecond)
		l.pace = int(min((time.Duration(n)*batchTime+took-1)/took, maxBatch))
	}
	if n == len(a.messages) {
		l.cursor = a.next
		l.unread = l.unread || a.more
		if n > 0 && !a.more {
			l.retryAt = a.began.Add(gatherTime)
		}
		if n > 0 && l.cursor.Compare(l.narrowUntil) >= 0 {
			l.limit = min(2*l.limit, maxBatch)
		}
		s.haltIfAllWasRefused(now, a)
		return attemptOutcome{}
	}
	l.unread = true
	if refused, ok := errors.AsType[*target.RefusedError](err); ok {
		return s.handleRefusal(now, a, a.messages[n:], refused)
	}
	if busy, ok := errors.AsType[*target.BusyError](err); ok {
		s.busyUntil = timing.Max(s.busyUntil, now.Add(min(busy.Wait, maxBusyWait)))
		s.backOff(now, a)
		return attemptOutcome{problem: busy.Reason}
	}
	if gone, ok := errors.AsType[*target.GoneError](err); ok {
		s.busyUntil = timing.Max(s.busyUntil, now.Add(maxBackoff)) // in case pausing the subscription fails
		s.backOff(now, a)
		return attemptOutcome{problem: gone.Reason, gone: true}
	}
	return s.handleFailure(now, a, a.messages[n:], err)
}

// handleFailure backs off after a subscription's target has failed to process a batch. Normally, delivery
// from all shards backs off.
//
// If the batch's shard has failed before while other shards have succeeded since, one message may be the
// cause. Only that shard then backs off, and it sends its next message alone. The message becomes a dead
// letter only if it repeatedly makes the target crash, because other failures may be due to the network or to
// a part of the target.
func (s *schedule) handleFailure(now time.Time, a *attempt, rest []feed.Message, err error) attemptOutcome {
	l := a.lane
	reason := fmt.Sprint(err)
	_, crashed := errors.AsType[*target.CrashError](err)
	alone := l.failed && s.accepted > l.acceptedAt && !s.isFailing()
	l.failed = true
	l.acceptedAt = s.accepted
	if !alone {
		s.backOff(now, a)
	} else {
		l.limit = 1
		l.stalls = min(l.stalls+1, maxStrikes)
		if crashed && len(rest) == 1 {
			l.strikes++
		}
	}
	if l.strikes == maxStrikes {
		reason = fmt.Sprintf("delivery of this message failed %d times while other messages were delivered: %s", 1+maxStrikes, reason)
		l.makeDeadLetter(now, &rest[0], reason)
		return attemptOutcome{problem: reason, setAside: true}
	}
	l.retryAt = now.Add(firstBackoff << l.stalls)
	return attemptOutcome{problem: reason}
}

// backOff counts a failure of the subscription's target, and delays the next delivery attempt with
// exponential backoff. Attempts that were in flight at the same time count as a single failure.
func (s *schedule) backOff(now time.Time, a *attempt) {
	if s.isFailing() && a.outage != s.outage {
		return
	}
	wait := min(firstBackoff<<min(s.failures, 6), maxBackoff)
	s.failures++
	s.outage++
	for _, l := range s.lanes {
		l.pace = 1 // the target may be slower after it recovers
	}
	s.retryAt = now.Add(max(firstBackoff, wait-time.Duration(s.jitter()*float64(wait/2))))
}
