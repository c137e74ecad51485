package endpoint

import (
	"time"

	"dormouse/internal/util/timing"
)

// Clock limits what a wrong wall clock can do to stored data. Its methods take the wall clock's time. They are called
// concurrently, and must not block.
type Clock interface {
	// MaintenanceTime returns now, or an earlier time if the wall clock has jumped forward.
	MaintenanceTime(now time.Time) time.Time
	// RecordTime returns now, or an estimate of the true time if the wall clock has jumped far back.
	RecordTime(now time.Time) time.Time
}

// MaintenanceTime returns the time against which the age of a record is measured before the record is deleted.
// It is never later than now, which is the wall clock's time.
func (e *Env) MaintenanceTime(now time.Time) time.Time {
	if e.Clock == nil {
		return now
	}
	return e.Clock.MaintenanceTime(now)
}

// RecordTime returns the time with which to stamp a record that will be deleted by age, so that the record does not
// expire as soon as a slow wall clock is corrected. It is never earlier than now, which is the wall clock's time.
func (e *Env) RecordTime(now time.Time) time.Time {
	if e.Clock == nil {
		return now
	}
	return e.Clock.RecordTime(now)
}

// maxIDJump is the largest unconfirmed jump of the wall clock that IDs follow.
const maxIDJump = 35 * 24 * time.Hour

// IDTime returns the time for an ID that must be greater than all earlier IDs, such as that of an operation or an
// audit entry. One such ID from a clock that is years ahead would give all later IDs that date too.
func (e *Env) IDTime(now time.Time) time.Time {
	if trusted := e.MaintenanceTime(now); now.Sub(trusted) > maxIDJump {
		return trusted
	}
	return e.RecordTime(now)
}

// MaxClockLead is how far in the future a stored time may lie before it is put down to a wall clock that was ahead.
const MaxClockLead = 24 * time.Hour

// estimator is a Clock that also knows the last trusted time plus the node's running time since then.
type estimator interface{ EstimatedTime() time.Time }

func (e *Env) estimatedTime(now time.Time) time.Time {
	if clock, ok := e.Clock.(estimator); ok {
		return clock.EstimatedTime()
	}
	return now
}

// DistrustsClock reports whether the wall clock, which shows now, has jumped ahead by more than 35 days without a
// confirmation. A shorter jump may be an ordinary outage.
func (e *Env) DistrustsClock(now time.Time) bool { return now.Sub(e.estimatedTime(now)) > maxIDJump }

// WaitsForClock tells users why scheduled work has not begun while DistrustsClock is true.
const WaitsForClock = "The node's clock has jumped ahead by more than 35 days, so the work that this has made due is waiting. " +
	"An operator must correct the clock, or confirm it with dormouse clock confirm."

// ScheduleTime returns the time by which work that cannot be undone becomes due. It is now, or the estimated time if the
// clock is distrusted, so that the work which would be due without the jump still runs.
func (e *Env) ScheduleTime(now time.Time) time.Time {
	if e.DistrustsClock(now) {
		return e.estimatedTime(now)
	}
	return now
}

// LatestPast returns the latest time at which something can already have happened. A stored time of an event that
// is later comes from a clock that was ahead. The result allows for a clock that is behind, and for the clocks of other nodes.
func (e *Env) LatestPast(now time.Time) time.Time {
	return timing.Max(now, e.estimatedTime(now)).Add(time.Minute)
}
