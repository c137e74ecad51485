package endpoint

import (
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/series"
	"dormouse/internal/domain/devicetype"
)

// A device that stays silent for longer than its required interval is unavailable. The server raises an alarm, which
// the device's next message clears. The endpoint's durable timer detects the silence. As for the registration lifetime,
// the timer is not moved at every message; the deadline is checked again when the timer fires.

// UnavailabilityAlarm is the type of the alarm for an unavailable device.
const UnavailabilityAlarm = alarmrule.UnavailabilityAlarm

// intervalSlack is how long a device may by default stay silent beyond its registration lifetime before it counts as
// unavailable.
const intervalSlack = 2 * time.Minute

// RequiredMinutes returns how long the device may be silent: the configured interval, or by default the registration
// lifetime plus 2 minutes. 0 means no limit, and a negative value means that the device is under maintenance.
func (r *Registration) RequiredMinutes() int64 {
	if r.Settings.Interval != 0 {
		return min(r.Settings.Interval, maxLifetime/60)
	}
	return silentMinutes(r.Lifetime)
}

// silentMinutes returns how many minutes a device may by default stay silent, given its registration lifetime in
// seconds. It returns 0, meaning no limit, if the lifetime is not positive.
func silentMinutes(lifetime int64) int64 {
	if lifetime <= 0 {
		return 0
	}
	return (min(lifetime, maxLifetime) + int64(intervalSlack/time.Second) + 59) / 60
}

// Unavailable returns the time at which a device becomes unavailable if it sends nothing more. Outages of the server do
// not count as silence. The zero time means never, which includes a device that has never sent a message.
func Unavailable(r *Registration, c *Contact, outages Outages) time.Time {
	minutes := r.RequiredMinutes()
	if minutes <= 0 || c.LastContact.IsZero() {
		return time.Time{}
	}
	return outages.Defer(c.LastContact, c.LastContact.Add(time.Duration(minutes)*time.Minute))
}

// isAway reports whether the device is unregistered or has been silent for longer than allowed. The API shows such a
// device as UNAVAILABLE unless it is under maintenance. The result does not depend on whether an alarm was raised.
func isAway(e *Endpoint, now time.Time) bool {
	at := Unavailable(e.reg(), &e.at, e.shard.Served.Outages)
	return !e.reg().Registered || !at.IsZero() && !now.Before(at)
}

// missingAt returns the time at which to raise the unavailability alarm if the device stays silent. The zero time means
// never.
func (e *Endpoint) missingAt(now time.Time) time.Time {
	if e.reg().Released || isReplaced(e) {
		return time.Time{}
	}
	at := Unavailable(e.reg(), &e.at, e.shard.Served.Outages)
	if !at.IsZero() && e.at.Gateway != 0 && !e.at.Missing {
		at, _ = e.uplink().SilenceDeadline(e.at.LastContact, at)
	}
	// A suspended device is silent only because the server rejects it, so postpone the check by another interval.
	if !at.IsZero() && e.Suspended() {
		return now.Add(time.Duration(e.reg().RequiredMinutes()) * time.Minute)
	}
	return at
}

// raiseUnavailability raises the unavailability alarm if the device has been silent for longer than allowed. It raises
// none for a device whose gateway is silent too.
func (e *Endpoint) raiseUnavailability(now time.Time, fx *Effects) {
	at := e.missingAt(now)
	if e.at.Missing || at.IsZero() || at.After(now) {
		return
	}
	e.saveContact = true
	e.at.Overdue = e.at.Gateway != 0 && e.connOwner().at.LastContact.Before(at)
	if e.at.Overdue {
		return // the gateway may be the cause of the silence
	}
	e.at.Missing = true
	e.objectChanged()
	e.recordAlarm(now, UnavailabilityAlarm, devicetype.MappedAlarm{
		Severity: "MAJOR", Status: "ACTIVE", Text: "The device has sent nothing within the required interval.",
	}, fx)
}

// clearUnavailability clears the unavailability alarm if the device is no longer overdue.
func (e *Endpoint) clearUnavailability(now time.Time, fx *Effects) {
	if !e.at.Missing && !e.at.Overdue {
		return
	}
	if at := e.missingAt(now); !at.IsZero() && !at.After(now) {
		return
	}
	if e.at.Missing {
		e.objectChanged()
		e.recordAlarm(now, UnavailabilityAlarm, devicetype.MappedAlarm{Status: series.Cleared.String()}, fx)
	}
	e.at.Missing = false
	e.at.Overdue = false
	e.saveContact = true
	e.arm(now, fx)
}
