package endpoint

import (
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/changelog"
)

// handling is what is known of the event that an endpoint of the shard handles.
type handling struct {
	now        time.Time
	datagram   *Datagram        // nil: the event is none
	asked      time.Time        // when the request began whose end is handled; zero for none
	message    []byte           // the last one that another datagram follows in this event, without DTLS
	object     changelog.Action // what the event has done to the managed object; 0: nothing that is not logged
	recognized recognized       // of the values that are being stored, if they are logged
	timed      bool             // it has values with times of the device
	noAlarms   bool             // the store was just found to have no open alarm of the device
}

// wants reports that the device's tenant has a reader of one of the kinds of changes. In a shard
// without such readers it does not read the registration.
func (e *Endpoint) wants(kinds changelog.Kinds) bool {
	return e.shard.Log.MayWant(kinds) && e.known && e.shard.Log.Wants(e.common().Tenant, kinds)
}

// subject is the device for the log of changes, nil in a shard without readers. It reads the
// registration only when a change is logged.
func (e *Endpoint) subject(now time.Time) *changelog.Subject {
	if !e.shard.Log.HasReaders() {
		return nil
	}
	r := e.common()
	s := &changelog.Subject{
		Log: &e.shard.Log, Tenant: r.Tenant, Device: e.id.Object(), Endpoint: r.Name, Time: now, Level: e.shard.Env.level(),
		Name: r.objectName, Model: e.shard.Env.ModelOf(r.Tenant), Home: e.shard.logOf(r.Tenant),
	}
	if e.whole == nil {
		s.Named, s.Name = e.endpointName, func() string { return e.reg().objectName() }
	}
	return s
}

// objectName is the name of the device's managed object.
func (r *Registration) objectName() string { return r.nameIn(storedFragments(r.Settings.Fragments)) }

// nameIn is objectName for a caller that has parsed the fragments.
func (r *Registration) nameIn(fragments platform.Fragments) string {
	if name, _ := fragments.Text("name"); name != "" {
		return name
	}
	return r.Name
}

// SubjectOf returns a managed object that is no LwM2M device, for the log of changes. It returns
// nil in a shard without readers.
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
