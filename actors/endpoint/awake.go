package endpoint

import (
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/lifecycle"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// window is the awake time that the device's setting or else its registration
// or else its tenant gives; 0 means for ever.
func (r *Registration) window(d *Defaults) (awake time.Duration, given bool) {
	if r.Settings.HasAwake {
		return r.Settings.AwakeTime, true
	}
	if !r.HasAwake && d != nil {
		return d.settings.AwakeTime, d.settings.HasAwake
	}
	return r.AwakeTime, r.HasAwake
}

// Listens reports that a device which is registered is believed to listen: it can
// be reached, and its window is not over.
func (c *Contact) Listens(now time.Time, node *Config) bool {
	if c.Asleep || c.Suspended || !c.hasWayBack() {
		return false
	}
	window := c.awakeFor(node)
	return window == 0 || now.Sub(c.LastContact) <= window
}

// hasWayBack reports whether a request can be sent to the device. That takes a session if the device has
// credentials, and otherwise a TCP connection that is open or an address that no other device has taken.
func (c *Contact) hasWayBack() bool {
	if c.Secured {
		return c.isConnected()
	}
	return !c.Displaced
}

// awakeFor is how long the device listens after a message; 0 means for ever.
// What its setting or registration say counts before the node's value.
func (c *Contact) awakeFor(node *Config) time.Duration {
	switch {
	case c.HasWindow:
		return c.Window
	case node.AwakeTime >= 0:
		return node.AwakeTime
	case c.Queue:
		return exchange.MaxTransmitWait // OMA Transport 6.5
	}
	return 0
}

// awake reports that the device is believed to listen now.
func (e *Endpoint) awake(now time.Time) bool {
	return e.known && e.at.Registered && !e.at.Asleep && e.connOwner().at.Listens(now, e.shard.Env.Settings())
}

// online reports that the device can be reached at any time, as far as anybody says.
func (c *Contact) online(node *Config) bool {
	return c.Registered && !c.Suspended && c.hasWayBack() && c.awakeFor(node) == 0
}

// wakesUp begins a new wake-up: what was tried in vain may go out again.
func (e *Endpoint) wakesUp() {
	e.at.Redelivered = 0
	e.tried = nil
	e.gateway().WakeUp()
}

// contacted takes note of a message from the device. A new wake-up begins if
// it was not awake.
func (e *Endpoint) contacted(now time.Time) {
	e = e.connOwner() // an end device is heard by its values alone
	e.campaigns().Heard(now, false)
	e.noteContact(now)
}

// noteContact is contacted without the campaigns.
func (e *Endpoint) noteContact(now time.Time) {
	if !e.awake(now) {
		e.wakesUp()
	}
	e.gateway().Heard(now)
	e.noteRhythm(now)
	e.at.LastContact = now
	e.at.Asleep, e.retrying = false, false
	e.at.endNotResponding()
	e.silent, e.isSilentSinceHandshake = false, false
	e.saveContact = true
}

// wakeBy begins a wake-up with a message that changes nothing else: a ping, a duplicate, a request
// that is refused. It costs a write only if the last contact is stale. The blocks of a body wake
// nothing, because the device is busy with them.
func (e *Endpoint) wakeBy(now time.Time, d *Datagram) {
	if e.known && e.at.Registered && d.Path.SamePeer(e.at.Path) && e.isContactStale(now) && !e.Waiting() {
		e.contacted(now)
	}
}

// contactResolution is how far the last contact may lag behind messages that change nothing else. It is half of the
// shortest required interval, so a device that keeps sending such messages stays available.
const contactResolution = 30 * time.Second

// isContactStale reports whether even a message that changes nothing else must be stored as a contact.
func (e *Endpoint) isContactStale(now time.Time) bool {
	return !e.awake(now) || now.Sub(e.at.LastContact) >= contactResolution
}

// Expiry is when the registration ends unless it is updated; zero for never.
// Outages of its shard put it off: Outages.Defer, from LastUpdate.
func Expiry(c *Contact, grace time.Duration) time.Time {
	if !c.Registered || c.Lifetime <= 0 || c.Gateway != 0 {
		return time.Time{}
	}
	return c.LastUpdate.Add(time.Duration(min(c.Lifetime, maxLifetime))*time.Second + grace)
}

// expiry is Expiry with the grace, in time in which the device could be heard.
func (e *Endpoint) expiry() time.Time {
	end := Expiry(&e.at, e.shard.Env.Settings().LifetimeGrace)
	if end.IsZero() {
		return end
	}
	return e.shard.Served.Outages.Defer(e.at.LastUpdate, end)
}

// maxLifetime keeps an expiry within what a Duration holds: 200 years.
const maxLifetime = 200 * 365 * 86400

// arm makes sure that a durable timer fires at the registration's end, or when the device
// has been silent for too long, or before. The timer is lazy: an update that moves the end
// away leaves it.
func (e *Endpoint) arm(now time.Time, fx *Effects) {
	e.summarize()
	end := e.expiry()
	if e.whole != nil && !e.at.Missing && !e.at.Overdue { // what is not read has not changed: the timer is early enough
		if at := e.missingAt(now); !at.IsZero() && (end.IsZero() || at.Before(end)) {
			end = at
		}
	}
	if !end.IsZero() {
		e.armFor(now, end, fx)
	}
}

// rearm is arm where what the device registered, or its settings, changed.
func (e *Endpoint) rearm(now time.Time, fx *Effects) {
	if e.known && e.saveRegistration {
		e.arm(now, fx)
	}
}

// armFor makes sure that the durable timer fires at a time or before.
func (e *Endpoint) armFor(now, at time.Time, fx *Effects) {
	ms := max(at.UnixMilli(), now.UnixMilli()+1000)
	if e.at.Timer != 0 && e.at.Timer <= ms {
		return
	}
	e.at.Timer = ms
	e.saveContact = true
	fx.Batch.Put(wire.ClassTimer, wire.TimerKey(time.UnixMilli(ms), e.id), nil)
}

// deadline handles a durable timer: one that was superseded is ignored, an
// early one is armed again and an occasion for what waits, a true one ends the
// registration.
func (e *Endpoint) deadline(now time.Time, ev Deadline, fx *Effects) {
	if !e.known || ev.At != e.at.Timer {
		return
	}
	e.at.Timer = 0
	e.saveContact = true
	end := e.expiry()
	e.raiseUnavailability(now, fx)
	for _, w := range e.agenda() {
		w.TimerFired(now, fx)
	}
	if end.IsZero() || end.After(now) {
		if e.at.Registered {
			e.replan(now, fx) // protocols may have changed, or a pause is over
		}
		e.retryUnreachable(now)
		e.arm(now, fx)
		return
	}
	e.unregister(now, changelog.Expired, "the registration lifetime expired", fx)
	fx.AddNotice(Expired, e.name(), "")
	e.tell(now, lifecycle.DeRegistration, "the registration lifetime expired", fx)
}

// unregister ends the registration and what runs under it. step and why are for the log of changes.
func (e *Endpoint) unregister(now time.Time, step changelog.Step, why string, fx *Effects) {
	e.interrupt(now, fx)
	if r := e.reg(); r.Registered {
		r.Registered = false
		e.objectChanged()
		e.logStep(now, step, why, fx)
	}
	e.saveRegistration = true
	e.rests().abandonAll(now)
	e.gateway().ReachabilityChanged(now, fx)
	e.gateway().VisitAll(now, fx, func(m *gatewaywork.Member) { endpointOf(m.Device()).rests().abandonAll(now) })
	if e.at.Signposted { // the signpost stays, because the device may still receive the requests of the address's earlier users
		e.at.Signposted, e.at.Displaced = false, false
	}
}
