package erasure

import (
	"cmp"
	"fmt"
	"time"
	"unicode/utf8"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/query"
	"dormouse/codec/wire"
)

// device is what a confirmation says about a device.
type device struct {
	name  string
	notes string // sentences about related data that stays, each with a leading blank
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
		return nil, fmt.Errorf("erasure: cannot decode the stored records of device %s: %w", id, err)
	}
	if registration.Tenant != s.tenant {
		return nil, nil
	}
	d := &device{name: registration.Name, notes: " Open alarms and unfinished operations stay."}
	if registration.Replacement().IsReplacement() {
		d.notes += " The device that it has replaced keeps its data, unless you erase that device too."
	}
	if contact.AsGateway != 0 {
		d.notes += " Its end devices keep their data, unless you erase them too."
	}
	return d, nil
}

// noteOnFuture returns sentences for device.notes if the device has measurements that are dated in the future, and
// otherwise "". No erasure reaches them yet, although they were taken before it.
func (s *Service) noteOnFuture(id ids.Object) (string, error) {
	const horizon = 25 * time.Hour // a device's timestamp is trusted up to a day ahead
	shard := s.door.Env.Shards.OfObject(id)
	tenant, found, err := history.TenantOf(s.state, shard, s.tenant)
	if err != nil || !found {
		return "", err
	}
	place := history.Place{State: s.state, Shard: shard, Tenant: tenant, Device: id}
	now := s.door.Env.RecordTime(time.Now()).UTC()
	noColumns := func(uint32, int) bool { return false }
	for newest, err := range place.Points(now.UnixMilli()+1, now.Add(horizon).UnixMilli(), true, noColumns) {
		if err != nil {
			return "", err
		}
		end := time.UnixMilli(newest.Time).Add(time.Second).UTC().Format(time.RFC3339)
		return fmt.Sprintf(" The device has measurements that are dated in the future, so its clock seems to be fast. They stay, and will look "+
			"like later ones. Set the clock, and remove them with DELETE %s?source=%s&dateFrom=%s&dateTo=%s, or erase again until %[4]s "+
			"once that time has passed.", platform.MeasurementsPath, id, now.Format(time.RFC3339), end), nil
	}
	return "", nil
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
