package endpoint

import (
	"time"

	"dormouse/codec/format"
	"dormouse/codec/mapping"
	"dormouse/codec/series"
	"dormouse/internal/domain/alarmrule"
)

// A device that is silent for longer than it may is unavailable: an alarm says so, and its
// next message clears it. The durable timer of the endpoint finds that out; it
// is as lazy here as for the lifetime.

// UnavailabilityAlarm is the type of that alarm.
const UnavailabilityAlarm = alarmrule.UnavailabilityAlarm

// intervalSlack is added to the lifetime for the required interval.
const intervalSlack = 2 * time.Minute

// RequiredMinutes is how long the device may be silent: what was set, else its lifetime and
// 2 min; 0 for ever. Below 0 it is under maintenance.
func (r *Registration) RequiredMinutes() int64 {
	if r.Settings.Interval != 0 {
		return min(r.Settings.Interval, maxLifetime/60)
	}
	return silentMinutes(r.Lifetime)
}

// silentMinutes is how long a device with that lifetime may be silent, where nobody set it.
func silentMinutes(lifetime int64) int64 {
	if lifetime <= 0 {
		return 0
	}
	return (min(lifetime, maxLifetime) + int64(intervalSlack/time.Second) + 59) / 60
}

// Unavailable is when a device has been silent for too long, if it says nothing more; the time
// in which nobody could hear it does not count. Zero for never: also for one that was never
// heard.
func Unavailable(r *Registration, c *Contact, outages Outages) time.Time {
	minutes := r.RequiredMinutes()
	if minutes <= 0 || c.LastContact.IsZero() {
		return time.Time{}
	}
	return outages.Defer(c.LastContact, c.LastContact.Add(time.Duration(minutes)*time.Minute))
}

// isAway reports whether a device is not registered, or has been silent for too long. The API shows such a
// device as UNAVAILABLE unless it is in maintenance. The alarm may follow later, or not at all.
func isAway(e *Endpoint, now time.Time) bool {
	at := Unavailable(e.reg(), &e.at, e.shard.Served.Outages)
	return !e.reg().Registered || !at.IsZero() && !now.Before(at)
}

// missingAt is when the alarm is due, zero for never. A device that is refused is not
// blamed: it is looked at again.
func (e *Endpoint) missingAt(now time.Time) time.Time {
	if e.shard.Env.level() < format.Second || e.reg().Released {
		return time.Time{}
	}
	at := Unavailable(e.reg(), &e.at, e.shard.Served.Outages)
	if !at.IsZero() && e.at.Gateway != 0 && !e.at.Missing {
		at, _ = e.uplink().SilenceDeadline(e.at.LastContact, at)
	}
	if !at.IsZero() && e.Suspended() {
		return now.Add(time.Duration(e.reg().RequiredMinutes()) * time.Minute)
	}
	return at
}

// misses raises the alarm where it is due.
func (e *Endpoint) misses(now time.Time, fx *Effects) {
	at := e.missingAt(now)
	if e.at.Missing || at.IsZero() || at.After(now) {
		return
	}
	e.saveContact = true
	if e.at.Overdue = e.at.Gateway != 0 && e.carrier().at.LastContact.Before(at); e.at.Overdue {
		return // the silence may be its gateway's
	}
	e.at.Missing = true
	e.objectChanged()
	e.recordAlarm(now, UnavailabilityAlarm, mapping.Alarm{Severity: "MAJOR", Status: "ACTIVE", Text: "The device has sent nothing within the required interval."}, fx)
}

// finds clears it where it is not any more.
func (e *Endpoint) finds(now time.Time, fx *Effects) {
	if !e.at.Missing && !e.at.Overdue {
		return
	}
	if at := e.missingAt(now); !at.IsZero() && !at.After(now) {
		return
	}
	if e.at.Missing {
		e.objectChanged()
		e.recordAlarm(now, UnavailabilityAlarm, mapping.Alarm{Status: series.Cleared.String()}, fx)
	}
	e.at.Missing, e.at.Overdue, e.saveContact = false, false, true
	e.arm(now, fx)
}
