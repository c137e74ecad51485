package endpoint

import (
	"cmp"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
)

// wants reports whether the device's tenant has a subscriber for any of the given kinds of changes.
func (e *Endpoint) wants(kinds changelog.Kinds) bool {
	// MayWant comes first, so that the registration is not loaded if the shard has no such readers.
	return e.shard.Log.MayWant(kinds) && e.known && e.shard.Log.Wants(e.common().Tenant, kinds)
}

// subject returns the tenant, ID and name that identify the device in change log entries. It returns nil if nobody
// reads the shard's change log.
func (e *Endpoint) subject(now time.Time) *changelog.Subject {
	if !e.shard.Log.HasReaders() {
		return nil
	}
	r := e.common()
	s := &changelog.Subject{
		Log: &e.shard.Log, Tenant: r.Tenant, Device: e.id.Object(), Endpoint: r.Name,
		Time: now, Arrival: e.shard.earlierArrival,
		Name: r.objectName, Model: e.shard.Env.ModelOf(r.Tenant), Home: e.shard.logOf(r.Tenant),
	}
	// The complete registration is loaded only when a change is actually logged.
	if e.whole == nil {
		s.Named = func() (string, search.Predecessors) { return e.reg().nameAndLine() }
		s.Name = func() string { return e.reg().objectName() }
	} else if r.Replacement().IsReplacement() {
		s.Named = r.nameAndLine
	}
	return s
}

// beginEarlierData begins the storing of data that has waited since the given arrival. Until endEarlierData, what the endpoint
// derives from it goes to the subscriptions that selected the device then.
func (s *Shard) beginEarlierData(arrival time.Time) { s.earlierArrival = arrival }

func (s *Shard) endEarlierData() { s.earlierArrival = time.Time{} }

// heldSince returns the value of decoding.Job.HeldSince for a payload. The argument is zero if the payload is part of the
// message that is being stored.
func (s *Shard) heldSince(arrival time.Time) time.Time {
	arrival = cmp.Or(arrival, s.earlierArrival)
	if arrival.IsZero() || s.Env.FormatLevel() < format.Ninth {
		return time.Time{}
	}
	return arrival
}

func (r *Registration) nameAndLine() (string, search.Predecessors) {
	return r.Name, r.Replacement().Previous.Line
}

// objectName returns the device's display name in the inventory, which defaults to its LwM2M endpoint name.
func (r *Registration) objectName() string { return r.nameIn(storedFragments(r.Settings.Fragments)) }

// nameIn returns the device's display name, which is the field "name" among the given JSON fields. If that field is
// missing or empty, it returns the LwM2M endpoint name.
func (r *Registration) nameIn(fragments platform.Fragments) string {
	if name, _ := fragments.Text("name"); name != "" {
		return name
	}
	return r.Name
}

// SubjectOf returns the details that identify an inventory object in change log entries. It is for objects other than
// LwM2M devices. It returns nil if nobody reads the shard's change log.
func (s *Shard) SubjectOf(tenant string, id ids.Object, name string, now time.Time) *changelog.Subject {
	if !s.Log.HasReaders() {
		return nil
	}
	return &changelog.Subject{
		Log: &s.Log, Tenant: tenant, Device: id, Time: now,
		Name: func() string { return name }, Model: s.Env.ModelOf(tenant), Home: s.logOf(tenant),
	}
}

func (s *Shard) logOf(tenant string) changelog.Log {
	return changelog.Log{State: s.state(), Shard: s.ID, Tenant: tenant}
}
