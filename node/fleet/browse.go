package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// DeviceObjects implements backend.Devices.
func (f *Fleet) DeviceObjects(_ context.Context, id ids.Object) (shown backend.DeviceObjects, err error) {
	v := f.request()
	r, found, err := v.records(id.Endpoint())
	if err == nil && !found {
		err = backend.Refuse(backend.ErrNotFound, "There is no device with ID %s.", id)
	}
	if err != nil {
		return shown, err
	}
	reg := r.registration
	known := v.env.ModelOf(reg.Tenant)
	for _, o := range reg.Objects.Objects { // in the order of their paths
		object, last := o.Path.Object(), len(shown.Objects)-1
		if last < 0 || shown.Objects[last].Object != object {
			version := link.VersionOf(object, reg.Objects.Version(object), reg.Version)
			shown.Objects = append(shown.Objects, protocol.Listing(known, object, version))
			last++
		}
		if o.Path.Len() > 1 {
			shown.Objects[last].Instances = append(shown.Objects[last].Instances, o.Path.Instance())
		}
	}
	for _, a := range reg.Attributes {
		if text := a.Values(); text != "" {
			shown.Attributes = append(shown.Attributes, backend.PathAttributes{Path: a.Path, Text: text})
		}
	}
	shown.AutoObserved, shown.Marked, err = v.autoObserved(&r)
	return shown, err
}

// autoObserved explains the first marked resources of a device, and counts all.
func (v view) autoObserved(r *records) (shown []backend.AutoObserved, marked int, err error) {
	p, _, provisioned, err := v.provisioned(r.id.Object())
	if err != nil {
		return nil, 0, err
	}
	said := &p
	if !provisioned {
		said = nil
	}
	all := r.registration.AutoObserved(v.env.ProtocolsOf(r.registration.Tenant), said)
	if len(all) == 0 {
		return nil, 0, nil
	}
	valued, err := v.resourcesWithValues(r.id)
	for _, s := range all[:min(len(all), backend.MaxAutoObserved)] {
		shown = append(shown, backend.AutoObserved{
			Path: s.Path.String(), State: s.State, Via: s.Via.String(), Text: s.Sentences(valued[s.Path]), NextTry: stamp(s.Next),
			Attributes: s.Attributes, UnsharedAttributes: s.Unshared, RefusedAttributes: s.Refused,
		})
	}
	return shown, len(all), err
}

// resourcesWithValues are the resources of which a device has a last value.
func (v view) resourcesWithValues(e ids.Endpoint) (map[lwm2m.Path]bool, error) {
	valued, prefix := map[lwm2m.Path]bool{}, wire.EndpointKey(e)
	err := v.state.Scan(v.env.Shards.Of(e), wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if p, _, err := lwm2m.ParseStoredPath(key[len(prefix):]); err == nil {
			valued[p.Prefix(min(3, p.Len()))] = true
		}
		return true
	})
	return valued, err
}
