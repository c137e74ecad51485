package nodeenv

import (
	"time"

	"dormouse/internal/util/timing"
)

// Clock protects stored data from being deleted too early when the wall clock jumps. The parameter now is the wall
// clock's time. The methods are called concurrently and must not block.
type Clock interface {
	// MaintenanceTime returns now, or an earlier time if the wall clock has jumped forward.
	MaintenanceTime(now time.Time) time.Time
	// RecordTime returns now, or an estimate of the true time if the wall clock has jumped far back.
	RecordTime(now time.Time) time.Time
	// EstimatedTime estimates the current time without the wall clock, as the last trusted time plus the time for which
	// the node has run since.
	EstimatedTime() time.Time
}

// MaintenanceTime returns the time to use when deciding whether a record is old enough to be deleted. This is normally
// the given wall clock time. After the clock has jumped forward, it is an earlier time, so that nothing is deleted too
// soon.
func (b *Base) MaintenanceTime(now time.Time) time.Time {
	if b.Clock == nil {
		return now
	}
	return b.Clock.MaintenanceTime(now)
}

// RecordTime returns the timestamp to give to a new record. This is normally the given wall clock time. After the clock
// has jumped far back, it is an estimate of the true time, so that the record does not expire when the clock is
// corrected.
func (b *Base) RecordTime(now time.Time) time.Time {
	if b.Clock == nil {
		return now
	}
	return b.Clock.RecordTime(now)
}

// maxIDJump is the largest forward jump of the wall clock that is accepted for time-based IDs and scheduled work
// without an operator's confirmation.
const maxIDJump = 35 * 24 * time.Hour

// IDTime returns the time to embed in a new time-based ID. It ignores a large forward jump of the wall clock unless an
// operator has confirmed it. IDs never decrease, so one wrong date would otherwise carry over to all later IDs.
func (b *Base) IDTime(now time.Time) time.Time {
	if trusted := b.MaintenanceTime(now); now.Sub(trusted) > maxIDJump {
		return trusted
	}
	return b.RecordTime(now)
}

// MaxClockLead is how far in the future a stored time may lie. A later time is assumed to come from a wall clock that
// was wrong.
const MaxClockLead = 24 * time.Hour

func (b *Base) estimatedTime(now time.Time) time.Time {
	if b.Clock == nil {
		return now
	}
	return b.Clock.EstimatedTime()
}

// DistrustsClock reports whether the wall clock has jumped ahead by more than 35 days and no operator has confirmed the
// new time. Shorter jumps are trusted, because the node may simply have been switched off.
func (b *Base) DistrustsClock(now time.Time) bool { return now.Sub(b.estimatedTime(now)) > maxIDJump }

// WaitsForClock is the message that users see when scheduled work is on hold because the node's clock has jumped far
// ahead.
const WaitsForClock = "The node's clock has jumped ahead by more than 35 days, so the work that this has made due is waiting. " +
	"An operator must correct the clock, or confirm it with dormouse clock confirm."

// ScheduleTime returns the time to use when deciding whether irreversible scheduled work is due. This is normally the
// given wall clock time. After the clock has jumped far ahead, it is an estimate of the true time, so that no work
// starts early.
func (b *Base) ScheduleTime(now time.Time) time.Time {
	if b.DistrustsClock(now) {
		return b.estimatedTime(now)
	}
	return now
}

// LatestPast returns the latest timestamp that a past event can plausibly have. It allows one minute for clock skew
// between nodes. Any later timestamp must come from a clock that was ahead.
func (b *Base) LatestPast(now time.Time) time.Time {
	return timing.Max(now, b.estimatedTime(now)).Add(time.Minute)
}
