package endpoint

import "time"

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
