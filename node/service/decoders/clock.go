package decoders

import (
	"time"

	"dormouse/actors/nodeenv"
)

// isWaiting reports whether a queued value is not due yet. No pause lasts a day, so a later date comes from a clock
// that was ahead, and the value is due at once.
func isWaiting(now, due time.Time) bool {
	return due.After(now) && due.Sub(now) <= nodeenv.MaxClockLead
}

// correctedTime returns at, which is the timestamp of a queued value. If a clock that was ahead has dated the value,
// the timestamp is moved back as if the value had just arrived.
func correctedTime(now, due, at time.Time) time.Time {
	if due.After(now) && at.Sub(now) > nodeenv.MaxClockLead {
		return at.Add(now.Sub(due)).Truncate(time.Millisecond)
	}
	return at
}
