package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/operations"
	"dormouse/internal/util/msgcode"
)

const (
	// lateResponseTime is how long an expired operation still waits for the response to a request that was sent before
	// the expiry.
	lateResponseTime = 30 * time.Second
	// clockCheckInterval is how often the expiry of an operation is checked again while the wall clock cannot be
	// trusted.
	clockCheckInterval = 45 * time.Second
)

// CanJudgeExpiry reports whether the wall clock time now is reliable enough to decide that an operation has expired. It
// returns false if the clock has jumped far forward or back.
func (e *Env) CanJudgeExpiry(now time.Time) bool {
	return !e.DistrustsClock(now) && !e.RecordTime(now).After(now)
}

// expiryOf returns the time at which op expires, or the zero time if op is nil or never expires.
func (e *Endpoint) expiryOf(op *operations.Operation) time.Time {
	if op == nil {
		return time.Time{}
	}
	return op.ExpiresAt()
}

// isBeforeExpiry reports whether the given expiry time has certainly not been reached. A zero expiry is never reached.
// For any other expiry, it returns false while the wall clock is unreliable.
func (e *Endpoint) isBeforeExpiry(now, expiry time.Time) bool {
	return expiry.IsZero() || now.Before(expiry) && e.shard.Env.CanJudgeExpiry(now)
}

// failExpired ends the operations that have expired, and sets the timer for those that will.
func (e *Endpoint) failExpired(now time.Time, fx *Effects) {
	for _, op := range slices.Clone(e.activeOperations()) {
		end := op.ExpiresAt()
		if end.IsZero() {
			continue
		}
		if op.Status == operations.Executing && !op.Attempt.Sent.IsZero() {
			end = end.Add(lateResponseTime)
		}
		switch {
		case !e.shard.Env.CanJudgeExpiry(now):
			e.armFor(now, now.Add(clockCheckInterval), fx)
		case now.Before(end):
			e.armFor(now, end, fx)
		default:
			e.expire(now, op, fx)
		}
	}
}

func (e *Endpoint) expire(now time.Time, op *operations.Operation, fx *Effects) {
	_, err := e.firmware().CancelOperation(now, op, isAway(e, now), fx)
	if err != nil { // an earlier release has accepted the expiry for an update, which can no longer be stopped
		return
	}
	e.abandon(now, op)
	lines := e.lines(op)
	op.Failure = op.DescribeExpiry(len(lines))
	op.FailureCode = msgcode.Expired
	if !op.Attempt.Sent.IsZero() && op.Line < len(lines) {
		t := &lineTask{op: op, line: lines[op.Line]}
		e.profile().followUnansweredLine(now, t, fx)
		result := e.unknownResult(&t.line, "")
		op.AddResult(&result)
	}
	e.end(now, op, operations.Failed, op.Failure, fx)
}
