package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/api/access"
	"dormouse/node/core/present"
	"dormouse/node/service/fleet"
	"dormouse/node/service/groups"
)

// Source reads one tenant's devices from a backup. It is safe for concurrent use if Records is.
type Source struct {
	Records wire.Reader
	Table   records.Table // says which records return
	Seal    nodeenv.Sealer
	Key     ids.Key
	Shards  ids.Shards
	Time    time.Time // of the backup
	Tenant  string    // the stored name
}

func (s *Source) graph() groups.Graph { return groups.Graph{State: s.Records, Shards: s.Shards} }

func (s *Source) get(class wire.Class, id ids.Object) (record []byte, found bool, err error) {
	return s.Records.Get(s.Shards.OfObject(id), class, wire.ObjectKey(id), nil)
}

// tenantCreated returns when the tenant was created, or the zero time for the management tenant.
func (s *Source) tenantCreated() (time.Time, error) {
	if s.Tenant == "" {
		return time.Time{}, nil
	}
	record, found, err := s.Records.Get(ids.System, wire.ClassTenant, access.TenantKey(s.Tenant), nil)
	if err != nil || !found {
		return time.Time{}, cmp.Or(err, fmt.Errorf("the backup has no tenant %q", s.Tenant))
	}
	t, err := access.ParseTenant(s.Tenant, record)
	return t.Created, err
}

// registration returns the record of one of the tenant's LwM2M devices, or nil if there is no such device.
func (s *Source) registration(id ids.Object) (*endpoint.Registration, error) {
	record, found, err := s.get(wire.ClassRegistration, id)
	if err != nil || !found {
		return nil, err
	}
	r, err := endpoint.ParseRegistration(record)
	if err != nil || r.Tenant != s.Tenant {
		return nil, err
	}
	return r, nil
}

// object returns one of the tenant's other managed objects, and its decrypted record. The record is nil if there is no
// such object.
func (s *Source) object(id ids.Object) (m platform.ManagedObject, record []byte, err error) {
	record, found, err := s.get(wire.ClassObject, id)
	if err != nil || !found {
		return m, nil, err
	}
	sealed, _ := sealedrecord.Cut(record)
	if sealed != nil {
		record, err = s.Seal.Open(nil, sealed, nodeenv.SealPlace(wire.ClassObject, wire.ObjectKey(id)))
		if err != nil {
			return m, nil, err
		}
	}
	m, tenant, err := present.Object(id, record)
	if err != nil || tenant != s.Tenant {
		return platform.ManagedObject{}, nil, err
	}
	return m, record, nil
}

// The fragments that say what a managed object is.
const (
	GroupFragment  = "c8y_IsDeviceGroup"
	DeviceFragment = "c8y_IsDevice"
)

// request reads devices and selected groups, and adds the groups above them.
func (s *Source) request(devices, selectedGroups []ids.Object) (r *Request, err error) {
	r = &Request{Backup: s.Time}
	r.TenantCreated, err = s.tenantCreated()
	if err != nil {
		return nil, err
	}
	above := slices.Clone(selectedGroups)
	for _, id := range devices {
		d, err := s.device(id)
		if err != nil {
			return nil, fmt.Errorf("cannot read the device %s from the backup: %w", id, err)
		}
		r.Devices = append(r.Devices, d)
		above = appendParents(above, d.Links)
	}
	seen := map[ids.Object]bool{}
	for i := 0; i < len(above); i++ {
		id := above[i]
		if seen[id] {
			continue
		}
		seen[id] = true
		m, record, err := s.object(id)
		if err != nil {
			return nil, err
		}
		if !m.Has(GroupFragment) {
			continue
		}
		parents, err := s.links(id, platform.AssetParents)
		if err != nil {
			return nil, err
		}
		externalIDs, err := s.externalIDs(id)
		if err != nil {
			return nil, err
		}
		r.Groups = append(r.Groups, Group{ID: id, Object: record, Parents: parents, IsSelected: i < len(selectedGroups), ExternalIDs: externalIDs})
		above = appendParents(above, parents)
	}
	return r, nil
}

// members reads what the server must know of the given members of a group.
func (s *Source) members(group ids.Object, links []Link) (list []Member, err error) {
	names := map[ids.Object]string{}
	for _, l := range links {
		member := Member{ID: l.Other}
		member.Parents, err = s.parents(l.Other, names)
		if err != nil {
			return nil, err
		}
		cutoff, err := history.ReadCutoff(s.Records, s.Shards.OfObject(l.Other), s.Tenant, l.Other)
		if err != nil {
			return nil, err
		}
		member.Erased = cutoff.Erased
		r, err := s.registration(l.Other)
		if err != nil {
			return nil, err
		}
		if r != nil {
			member.IsInherited = slices.Contains(r.Replacement().Previous.Groups, group)
		}
		m, record, err := s.object(l.Other)
		if err != nil {
			return nil, err
		}
		if m.Has(GroupFragment) {
			member.Group = record
		}
		list = append(list, member)
	}
	return list, nil
}

// parents returns the groups of a member. It keeps their names in the given map, so that each group is read only once.
func (s *Source) parents(member ids.Object, names map[ids.Object]string) (list []Parent, err error) {
	parents, err := s.graph().Related(member, platform.AssetParents)
	if err != nil {
		return nil, err
	}
	for _, id := range parents {
		_, isKnown := names[id]
		if !isKnown {
			m, _, err := s.object(id)
			if err != nil {
				return nil, err
			}
			names[id] = m.Name
		}
		list = append(list, Parent{id, names[id]})
	}
	return list, nil
}

func appendParents(parents []ids.Object, links []Link) []ids.Object {
	for _, l := range links {
		if l.Relation == platform.AssetParents {
			parents = append(parents, l.Other)
		}
	}
	return parents
}

var (
	childRelations = []platform.Relation{platform.ChildDevices, platform.ChildAssets, platform.ChildAdditions}
	allRelations   = append([]platform.Relation{platform.DeviceParents, platform.AssetParents, platform.AdditionParents}, childRelations...)
)

func (s *Source) device(id ids.Object) (d Device, err error) {
	d.ID = id
	_, d.Object, err = s.object(id)
	if err == nil && d.Object == nil {
		d.Records = new(endpoint.SavedDevice)
		*d.Records, err = endpoint.ReadSavedDevice(s.Records, s.Table, s.Shards.OfObject(id), id.Endpoint(), s.Seal, s.Time)
	}
	if err == nil {
		d.Links, err = s.links(id, allRelations...)
	}
	if err == nil {
		d.ExternalIDs, err = s.externalIDs(id)
	}
	return d, err
}

func (s *Source) externalIDs(id ids.Object) (list []ExternalID, err error) {
	key := wire.ObjectKey(id)
	err = wire.Walk(s.Records, s.Shards.OfObject(id), wire.ClassExternal, key, wire.PrefixEnd(key), false, func(_, record []byte) (bool, error) {
		e, err := fleet.ParseName(record)
		list = append(list, ExternalID{e.Type, e.ID})
		return true, err
	})
	return list, err
}

// links returns an object's relations of the given kinds. A relation exists only if the child has its end.
func (s *Source) links(id ids.Object, relations ...platform.Relation) (links []Link, err error) {
	for _, r := range relations {
		others, err := s.graph().Related(id, r)
		if err != nil {
			return nil, err
		}
		for _, other := range others {
			end := groups.Link{Object: id, Relation: r, Other: other}
			if !r.Parents() {
				end = end.Reverse()
			}
			stamp, err := s.graph().Stamp(end)
			if err != nil {
				return nil, err
			}
			if stamp != 0 {
				links = append(links, Link{r, other})
			}
		}
	}
	return links, nil
}
