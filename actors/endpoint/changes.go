package endpoint

import (
	"time"

	"dormouse/actors/changelog"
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
		Time: now,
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
