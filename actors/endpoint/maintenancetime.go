package endpoint

import (
	"time"

	"dormouse/internal/util/timing"
)

// Clock protects stored data from being deleted too early when the wall clock jumps. Each method takes the wall clock's
// time and returns a time that is safe to use instead. The methods are called concurrently and must not block.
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

// maxIDJump is the largest forward jump of the wall clock that is accepted for time-based IDs and scheduled work
// without an operator's confirmation.
const maxIDJump = 35 * 24 * time.Hour

// IDTime returns the time from which to derive an ascending ID, such as that of an operation or an audit entry. It
// ignores an unconfirmed forward jump of the wall clock by more than maxIDJump. IDs never decrease, so a single ID from
// a clock that is years ahead would force that date on all later IDs.
func (e *Env) IDTime(now time.Time) time.Time {
	if trusted := e.MaintenanceTime(now); now.Sub(trusted) > maxIDJump {
		return trusted
	}
	return e.RecordTime(now)
}

// MaxClockLead is how far in the future a stored time may lie. A later time is assumed to come from a wall clock that
// was wrong.
const MaxClockLead = 24 * time.Hour

// estimator is an optional interface of a Clock. It estimates the current time without the wall clock, as the last
// trusted time plus the time for which the node has run since.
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

// ScheduleTime returns the time to use when deciding whether irreversible scheduled work is due. It normally returns
// now. If the wall clock has jumped far ahead (see DistrustsClock), it returns an estimate of the true time, so that
// only the work that is really due runs.
func (e *Env) ScheduleTime(now time.Time) time.Time {
	if e.DistrustsClock(now) {
		return e.estimatedTime(now)
	}
	return now
}

// LatestPast returns the latest plausible timestamp of a past event. A later timestamp must come from a clock that was
// ahead. The result is the later of now and the estimated true time, plus one minute for clock skew between nodes.
func (e *Env) LatestPast(now time.Time) time.Time {
	return timing.Max(now, e.estimatedTime(now)).Add(time.Minute)
}
