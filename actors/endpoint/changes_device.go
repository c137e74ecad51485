package endpoint

import (
	"encoding/binary"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/actors/observe"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// objectChanged marks the device's inventory entry as modified, so that it will be written to the change log. Several
// calls during one event produce a single log entry.
func (e *Endpoint) objectChanged() {
	if e.objectChange == 0 {
		e.objectChange = changelog.Updated
	}
}

// flushObjectChange writes the device's inventory entry to the change log if the entry is marked as new or modified. It
// then clears the mark.
func (e *Endpoint) flushObjectChange(now time.Time, fx *Effects) {
	action := e.objectChange
	e.objectChange = 0
	if action != 0 && e.wants(changelog.Devices) {
		e.logObject(e.subject(now), action, e.recording, &fx.Batch)
	}
}

// logObject writes the device's inventory entry to the change log, including its relations and alarm counts. The counts
// come from r, which must belong to the same tenant as s. If r is nil, they are read from the store.
func (e *Endpoint) logObject(s *changelog.Subject, action changelog.Action, r *history.Recorder, b *wire.Batch) {
	if !s.Wants(changelog.Devices) {
		return
	}
	// Alarms or relations that cannot be read are omitted, because the change must not be lost.
	o := changelog.Object{Form: changelog.OfDevice, Device: e.shownState(s.Time, true)}
	if action != changelog.Created { // a device that is new to a tenant has no relations yet
		o.Shown.References = e.readReferences()
	}
	if r != nil {
		o.Alarms, _ = r.CountAlarms()
	} else if tenant, found, _ := history.TenantOf(e.shard.state(), e.shard.ID, s.Tenant); found && e.hasAlarms() {
		place := &history.Place{State: e.shard.state(), Shard: e.shard.ID, Tenant: tenant, Device: s.Device}
		o.Alarms, _ = place.CountAlarms()
	}
	s.LogObject(b, action, &o)
}

// logObjectDeleted writes a deletion entry for the device to the change log of the tenant that the device is leaving.
func logObjectDeleted(s *changelog.Subject, r *Registration, b *wire.Batch) {
	if s.Wants(changelog.Devices) {
		kind, _ := storedFragments(r.Settings.Fragments).Text("type")
		s.LogDeletion(b, changelog.Devices, changelog.Deletion{ID: s.Device.String(), Type: kind, Name: s.Name()})
	}
}

// maxReferences is the maximum number of references that the API shows for each relation of an object.
const maxReferences = 100

// readReferences returns the stored links from the device to other inventory objects, such as its parents and children.
// It returns at most maxReferences links of each kind.
func (e *Endpoint) readReferences() (all platform.References) {
	if some, err := e.hasAny(wire.ClassRelation, wire.EndpointKey(e.id)); err != nil || !some {
		return all
	}
	for relation := range all {
		// docs/formats/relations.md describes the keys.
		prefix := append(wire.EndpointKey(e.id), byte(relation))
		visit := func(key, _ []byte) bool {
			if len(key) == len(prefix)+8 {
				id := ids.Object(binary.BigEndian.Uint64(key[len(prefix):]))
				all[relation] = append(all[relation], platform.Reference{ID: id})
			}
			return len(all[relation]) < maxReferences
		}
		_ = e.shard.state().Scan(e.shard.ID, wire.ClassRelation, prefix, wire.PrefixEnd(prefix), false, visit)
	}
	return all
}

// logStep writes a lifecycle event of the device, such as a registration, to the change log. The device's log level
// does not affect it.
func (e *Endpoint) logStep(now time.Time, step changelog.Step, text string, fx *Effects) {
	if e.wants(changelog.Registrations) {
		if e.objectChange == changelog.Created { // log the new device before its registration
			e.flushObjectChange(now, fx)
		}
		state := e.shownState(now, false)
		e.subject(now).LogStep(&fx.Batch, step, text, &state)
	}
}

// LogBootstrap writes a step of the device's LwM2M bootstrap to the change log, from which it is forwarded to external
// systems. It does nothing for an unknown device.
func (e *Endpoint) LogBootstrap(now time.Time, step changelog.Step, text string, fx *Effects) {
	e.objectChange = 0
	e.logStep(now, step, text, fx)
}

// shownState returns a snapshot of the device's state for the change log. It contains only what the API shows, and no
// tokens, sessions or keys. If `whole` is true, it also includes the device's JSON properties and observations.
func (e *Endpoint) shownState(now time.Time, whole bool) changelog.DeviceState {
	r := e.reg()
	c := new(e.at) // a copy, because e.at follows the registration only when it is saved
	c.Registered = r.Registered
	c.Lifetime = r.Lifetime
	c.Queue = r.Queue
	c.Window, c.HasWindow = r.window(e.defaults())
	reg := Registration{
		Name: r.Name, Created: r.Created, Registered: r.Registered, Queue: r.Queue, Count: r.Count,
		Version: r.Version, Since: r.Since,
		Lifetime: r.Lifetime, Binding: r.Binding, SMS: r.SMS, Profile: r.Profile, Extra: r.Extra, Objects: r.Objects,
	}
	if c.Gateway != 0 {
		reg.learn().endDevice = r.EndDevice()
	}
	reg.setReplacement(r.Replacement().OnlyTimes())
	if whole {
		reg.Settings = Settings{
			Interval: r.Settings.Interval, Changed: r.Settings.Changed,
			Fragments: changelog.BlankURLs(r.Settings.Fragments),
		}
		for _, o := range r.Observations {
			reg.Observations = append(reg.Observations, observe.Observation{
				Paths: o.Paths, Composite: o.Composite, Since: o.Since, Pending: o.Pending,
			})
		}
	}
	contact := Contact{
		LastContact: c.LastContact, LastUpdate: c.LastUpdate, Path: c.Path, Lifetime: c.Lifetime,
		Registered: c.Registered, Suspended: c.Suspended, Secured: c.Secured, Gateway: c.Gateway,
	}
	settings := e.shard.Env.Settings()
	outages := e.shard.Served.Outages
	late := Unavailable(r, c, outages)
	expires := Expiry(c, settings.LifetimeGrace)
	if !expires.IsZero() {
		expires = outages.Defer(c.LastUpdate, expires)
	}
	return changelog.DeviceState{
		Registration: reg.Append(nil), Contact: contact.Append(nil),
		Presence: changelog.Presence{
			Silent: !late.IsZero() && !now.Before(late), Listens: c.Listens(now, settings),
			Session: c.isConnected(), Expires: expires,
		},
	}
}
