package erasure

import (
	"cmp"
	"fmt"
	"time"
	"unicode/utf8"

	"dormouse/actors/endpoint"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/query"
	"dormouse/codec/wire"
)

// device is what a confirmation says about a device.
type device struct {
	id          ids.Object
	replacement replacement.Record
	name        string
	created     time.Time
	notes       string // sentences about related data that stays, each with a leading blank
}

// readDevice returns nil if the tenant has no such device.
func (s *Service) readDevice(id ids.Object) (*device, error) {
	shard := s.door.Env.Shards.OfObject(id)
	key := wire.EndpointKey(id.Endpoint())
	record, found, err := s.state.Get(shard, wire.ClassRegistration, key, nil)
	if err != nil || !found {
		return nil, err
	}
	contactRecord, found, err := s.state.Get(shard, wire.ClassContact, key, nil)
	if err != nil || !found {
		return nil, err
	}
	var contact endpoint.Contact
	registration, err := endpoint.ParseRegistration(record)
	if err = cmp.Or(err, contact.Parse(contactRecord)); err != nil {
		return nil, fmt.Errorf("cannot decode the stored records of device %s: %w", id, err)
	}
	if registration.Tenant != s.tenant {
		return nil, nil
	}
	d := &device{id: id, replacement: registration.Replacement(), name: registration.Name, created: registration.Created,
		notes: " Open alarms and unfinished operations stay."}
	if contact.AsGateway != 0 {
		d.notes += " Its end devices keep their data, unless you erase them too."
	}
	return d, nil
}

// isInOtherTenant reports whether another tenant has the device with an ID.
func (s *Service) isInOtherTenant(id ids.Object) (bool, error) {
	record, found, err := s.state.Get(s.door.Env.Shards.OfObject(id), wire.ClassRegistration, wire.EndpointKey(id.Endpoint()), nil)
	if err != nil || !found {
		return false, err
	}
	registration, err := endpoint.ParseRegistration(record)
	if err != nil {
		return false, fmt.Errorf("cannot decode the registration of device %s: %w", id, err)
	}
	return registration.Tenant != s.tenant, nil
}

// possibleIDs returns the IDs that a device with an endpoint name can have. The name of an end device consists of its
// gateway's name, a slash and its Device ID, and both parts may contain further slashes.
func (s *Service) possibleIDs(name string) []ids.Object {
	env := s.door.Env
	all := []ids.Object{env.Key.Endpoint(name).Object()}
	for i, c := range name {
		if c == '/' {
			all = append(all, env.Key.EndDevice(env.Shards, env.Key.Endpoint(name[:i]), name[i+1:]).Object())
		}
	}
	return all
}

func isEndpointName(name string) bool {
	return name != "" && len(name) <= query.MaxEndpoint && utf8.ValidString(name)
}
