package endpoint

import (
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/changelog"
)

// wants reports whether the device's tenant has a change log reader for any of the given kinds of changes. If the
// shard has no such readers, wants does not load the registration.
func (e *Endpoint) wants(kinds changelog.Kinds) bool {
	return e.shard.Log.MayWant(kinds) && e.known && e.shard.Log.Wants(e.common().Tenant, kinds)
}

// subject describes the device for the change log. It returns nil if the shard has no change log readers. The complete
// registration is loaded only when a change is actually logged.
func (e *Endpoint) subject(now time.Time) *changelog.Subject {
	if !e.shard.Log.HasReaders() {
		return nil
	}
	r := e.common()
	s := &changelog.Subject{
		Log: &e.shard.Log, Tenant: r.Tenant, Device: e.id.Object(), Endpoint: r.Name,
		Time: now, Level: e.shard.Env.level(),
		Name: r.objectName, Model: e.shard.Env.ModelOf(r.Tenant), Home: e.shard.logOf(r.Tenant),
	}
	if e.whole == nil {
		s.Named, s.Name = e.endpointName, func() string { return e.reg().objectName() }
	}
	return s
}

// objectName is the name of the device's managed object.
func (r *Registration) objectName() string { return r.nameIn(storedFragments(r.Settings.Fragments)) }

// nameIn returns the name of the device's managed object, given its parsed fragments. The result is the fragment
// "name", or the endpoint name if that fragment is missing or empty.
func (r *Registration) nameIn(fragments platform.Fragments) string {
	if name, _ := fragments.Text("name"); name != "" {
		return name
	}
	return r.Name
}

// SubjectOf describes a managed object that is not an LwM2M device for the change log. It returns nil if the shard has
// no change log readers.
func (s *Shard) SubjectOf(tenant string, id ids.Object, name string, now time.Time) *changelog.Subject {
	if !s.Log.HasReaders() {
		return nil
	}
	return &changelog.Subject{
		Log: &s.Log, Tenant: tenant, Device: id, Time: now, Level: s.Env.level(),
		Name: func() string { return name }, Model: s.Env.ModelOf(tenant), Home: s.logOf(tenant),
	}
}

func (s *Shard) logOf(tenant string) changelog.Log {
	return changelog.Log{State: s.state(), Shard: s.ID, Tenant: tenant}
}
