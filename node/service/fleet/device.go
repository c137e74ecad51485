package fleet

import (
	"encoding/json"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/core/present"
)

const deviceType = present.DeviceType

// records are the two of an endpoint. Only view.device fills in their Presence.
type records = present.Device

// records reads an endpoint; found is false where it was deleted meanwhile, or is
// not the view's.
func (v view) records(id ids.Endpoint) (r records, found bool, err error) {
	return v.reader().Device(id)
}

// requireDevice is records for a device that must be there.
func (v view) requireDevice(id ids.Object) (records, error) {
	return v.reader().RequireDevice(id)
}

// managedObject shows a device as the platform does.
func (v view) managedObject(r records, now time.Time) platform.ManagedObject {
	v.env.OpenSettings(r.ID, r.Record) // a list does not get its records from view.records
	r = v.device(r, now)
	m := r.ManagedObject()
	v.addAlarmCounts(&m, r.Record.Tenant, r.Contact.Data, true)
	return m
}

// device adds to the records what follows from the clock.
func (v view) device(r records, now time.Time) records {
	if r.Session = r.Contact.Session != nil; r.Record.Registered {
		r.Silent, r.Listens, r.Expires = v.silent(r, now), r.Contact.Listens(now, v.env.Settings()), v.expires(r, now)
		r.Quiet = v.quietObservations(&r, now)
	}
	return r
}

// quietObservations reports for each observation of a device whether the device may have lost it.
func (v view) quietObservations(r *records, now time.Time) []bool {
	return r.Record.QuietObservations(&r.Contact, now, r.Contact.Listens(now, v.env.Settings()))
}

// silent reports a device that has said nothing for longer than it may. Outages are asked for
// where it would be so without them.
func (v view) silent(r records, now time.Time) bool {
	late := func(o endpoint.Outages) bool {
		at := endpoint.Unavailable(r.Record, &r.Contact, o)
		return !at.IsZero() && now.After(at)
	}
	return late(nil) && late(v.outagesOf(v.env.Shards.Of(r.ID), now))
}

// raw encodes what always can be encoded.
func raw(v any) json.RawMessage {
	b, err := json.Marshal(v)
	if err != nil {
		panic("fleet: " + err.Error())
	}
	return b
}
