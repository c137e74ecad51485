package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/node/core/present"
	"dormouse/node/service/binaries"
	"dormouse/node/service/searchindex"
	"dormouse/node/service/telemetry"
)

// TenantOf returns the stored name of the tenant that owns an endpoint. known is false if the
// endpoint has no registration record.
func (f *Fleet) TenantOf(id ids.Endpoint) (tenant string, known bool, err error) {
	r, known, err := f.everybodys().records(id)
	if err != nil || !known {
		return "", false, err
	}
	return r.Record.Tenant, true, nil
}

// Source looks up the managed object that a measurement, event or alarm belongs to. It returns the object's
// name, and whether the object is an LwM2M device. The result found is false if the object does not belong to
// the tenant, whose name must be in the form used in stored records. Source implements telemetry.Sources.
func (f *Fleet) Source(tenant string, id ids.Object) (name string, device, found bool, err error) {
	return f.viewWithoutAlarms(tenant).nameOf(id)
}

// SourceNames returns the name of a managed object, and the endpoint name of an LwM2M device. It implements
// telemetry.EndpointNamer.
func (f *Fleet) SourceNames(tenant string, id ids.Object) (name, endpointName string, err error) {
	name, endpointName, _, err = f.viewWithoutAlarms(tenant).sourceNamesOf(id)
	return name, endpointName, err
}

var _ telemetry.MemoryNamer = (*Fleet)(nil)

// NamesInMemory looks up names in the shard's in-memory device table. It implements telemetry.MemoryNamer.
func (f *Fleet) NamesInMemory(ctx context.Context, tenant string, shard ids.Shard) func(ids.Object) string {
	none := func(ids.Object) string { return "" }
	if f.roster == nil {
		return none
	}
	t, err := f.roster.Table(ctx, shard)
	if err != nil {
		return none // a read of the device's record reports the error, if it concerns that device
	}
	whose := f.viewWithoutAlarms(tenant).whose
	cursor := searchindex.Cursor{Table: t}
	return func(id ids.Object) string {
		e := cursor.Find(id)
		if e == nil || !e.Knows("name") || !whose.has(e.Tenant()) {
			return ""
		}
		return strings.Clone(e.Name())
	}
}

var _ telemetry.EndpointNamer = (*Fleet)(nil)

// nameOf is [Fleet.Source] for the view's tenant.
func (v view) nameOf(id ids.Object) (name string, device, found bool, err error) {
	name, endpointName, found, err := v.sourceNamesOf(id)
	return name, endpointName != "", found, err
}

// sourceNamesOf is [Fleet.SourceNames] for the view's tenant. For a device, it reads only one record.
func (v view) sourceNamesOf(id ids.Object) (name, endpointName string, found bool, err error) {
	v.skipsAlarms = true
	record, device, err := v.get(v.env.Shards.OfObject(id), wire.ClassRegistration, wire.EndpointKey(id.Endpoint()))
	var g endpoint.Glimpse
	if device {
		err = g.Parse(record)
	}
	if err != nil {
		return "", "", false, fmt.Errorf("cannot read the name of managed object %s: %w", id, err)
	}
	if device && v.whose.has(string(g.Tenant)) {
		endpointName = string(g.Name)
		return deviceName(endpointName, g.Fragments), endpointName, true, nil
	}
	m, found, err := v.other(id)
	return m.Name, "", found, err
}

// deviceName returns the name of the managed object of a device with the given endpoint name and stored fragments,
// without building the object.
func deviceName(endpointName string, fragments []byte) string {
	name := endpointName
	filter.Members(fragments, func(member, value []byte) bool {
		if string(member) != "name" {
			return true
		}
		text, ok := filter.AppendPlain(nil, value)
		if ok && value[0] == '"' && len(text) > 0 {
			name = string(text)
		}
		return false
	})
	return name
}

// SourcesIn returns the same sources, read from the given state of all shards. The telemetry service uses it to look up
// the sources of a list together.
func (f *Fleet) SourcesIn(state wire.Reader) telemetry.Sources {
	in := *f
	in.state = state
	return &in
}

// viewWithoutAlarms returns a reader for a tenant's inventory that omits the alarm counts normally added to
// each object. The telemetry service looks up the device of every alarm that it lists or changes, and
// counting would read all of that device's alarms on each lookup.
func (f *Fleet) viewWithoutAlarms(tenant string) view {
	v := f.In(tenant).view
	v.skipsAlarms = true
	return v
}

// Maintained reports whether a managed object is in maintenance mode. That is the case if its required
// response interval is negative, or if its availability status indicates maintenance. It implements
// telemetry.Sources.
func (f *Fleet) Maintained(tenant string, id ids.Object) (bool, error) {
	m, found, err := f.viewWithoutAlarms(tenant).object(id, time.Now())
	if err != nil || !found {
		return false, err
	}
	var state present.Availability
	var wanted present.RequiredAvailability
	for name, into := range map[string]any{"c8y_Availability": &state, "c8y_RequiredAvailability": &wanted} {
		if raw := m.Fragments.Get(name); raw != nil {
			_ = json.Unmarshal(raw, into) // API clients may store any JSON in these fragments
		}
	}
	return wanted.ResponseInterval < 0 || state.Status == "MAINTENANCE", nil
}

// Stage begins the upload of a file that is to be attached to an event. The bytes are stored under the ID of
// source, the managed object that the event belongs to, without changing that object's record. Stage
// implements telemetry.Files.
func (f *Fleet) Stage(ctx context.Context, tenant string, source ids.Object) (telemetry.Staged, error) {
	u, err := f.In(tenant).upload(ctx, source, false)
	if err != nil {
		return nil, err
	}
	return eventUpload{u}, nil
}

// eventUpload adapts an upload to telemetry.Staged.
type eventUpload struct{ *upload }

// Whole implements telemetry.Staged.
func (s eventUpload) Whole() (h binaries.Head, err error) {
	s.head.Length, err = s.Close()
	return s.head, s.refusal(err)
}

// File implements telemetry.Files.
func (f *Fleet) File(tenant string, source ids.Object, u binaries.Upload) (*binaries.Bytes, bool, error) {
	return binaries.OpenFile(f.In(tenant).request().state, &f.parts, f.env.Shards.OfObject(source), source, u)
}
