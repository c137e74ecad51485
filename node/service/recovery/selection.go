package recovery

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/gateway"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// Selection names devices as the backup knows them. A gateway stands for its end devices too.
type Selection struct {
	Devices []string // endpoint names or IDs
	Groups  []string // names, paths or IDs; a group stands for everything below it
	IsAll   bool
}

// selected collects the IDs that a Selection stands for.
type selected struct {
	*Source
	devices map[ids.Object]ids.Object // the gateway of each end device; for any other device, its own ID
	groups  map[ids.Object]bool
}

func (s *Source) resolve(selection Selection) (*selected, error) {
	x := &selected{s, map[ids.Object]ids.Object{}, map[ids.Object]bool{}}
	_, err := s.tenantCreated()
	if err == nil && selection.IsAll {
		err = s.eachID(x.addDevice, wire.ClassRegistration, wire.ClassObject)
	}
	for _, name := range selection.Devices {
		err = cmp.Or(err, x.addNamed(name))
	}
	if err == nil && len(selection.Groups) > 0 {
		err = x.addGroups(selection.Groups)
	}
	return x, err
}

// eachID visits the managed objects of all tenants that have a record in one of the classes.
func (s *Source) eachID(visit func(ids.Object) error, classes ...wire.Class) error {
	for shard := range ids.Shard(s.Shards) {
		for _, class := range classes {
			err := wire.Walk(s.Records, shard, class, nil, nil, false, func(key, _ []byte) (bool, error) {
				return true, visit(ids.Object(binary.BigEndian.Uint64(key)))
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (x *selected) addNamed(name string) error {
	var candidates []ids.Object
	for _, id := range gateway.EndpointsNamed(x.Key, x.Shards, name) {
		candidates = append(candidates, id.Object())
	}
	byID, _ := ids.ParseObject(name) // 0 if the name is no ID
	for _, id := range append(candidates, byID) {
		err := x.addDevice(id)
		if err != nil || x.devices[id] != 0 {
			return err
		}
	}
	return x.errMissing(fmt.Sprintf("device %q", name))
}

// errMissing returns the error for something that the backup lacks, which has usually been deleted before the backup was made.
func (s *Source) errMissing(what string) error {
	return fmt.Errorf("the backup of %s has no %s in the tenant %s. If the deletion was before that time, name an older backup: "+
		"in a directory, each backup has its own .json file", s.Time.UTC().Format(time.RFC3339), what, access.Named(s.Tenant))
}

// addDevice does nothing unless the object is one of the tenant's devices.
func (x *selected) addDevice(id ids.Object) error {
	r, err := x.registration(id)
	if err != nil {
		return err
	}
	if r == nil {
		m, _, err := x.object(id)
		if m.Has(DeviceFragment) && !m.Has(GroupFragment) && id != x.Key.Connector(x.Tenant) {
			x.devices[id] = id
		}
		return err
	}
	record, _, err := x.get(wire.ClassContact, id)
	var c endpoint.Contact
	if err == nil {
		err = c.Parse(record)
	}
	x.devices[id] = cmp.Or(c.Gateway.Object(), id)
	if err != nil || c.AsGateway == endpoint.NoGateway {
		return err
	}
	directory, err := gateway.Records{Store: x.Records, Shard: x.Shards.OfObject(id), Gateway: id.Endpoint()}.Directory()
	for _, entry := range directory.Entries() {
		err = cmp.Or(err, x.addDevice(entry.ID.Object()))
	}
	return err
}

func (x *selected) addGroups(names []string) error {
	tree := groups.Tree{}
	err := x.eachID(func(id ids.Object) error {
		m, _, err := x.object(id)
		if !m.Has(GroupFragment) {
			return err
		}
		parents, err := x.graph().Related(id, platform.AssetParents)
		tree[id] = groups.Group{Name: m.Name, Parents: parents}
		return err
	}, wire.ClassObject)
	if err != nil {
		return err
	}
	var pending []ids.Object
	for _, name := range names {
		found := tree.Match(&search.Value{Text: name})
		if len(found) == 0 {
			return x.errMissing(fmt.Sprintf("group %q", name))
		}
		if len(found) > 1 {
			return fmt.Errorf("the backup has several groups %q: specify a path, or one of the IDs %v", name, found)
		}
		pending = append(pending, found[0])
	}
	return x.addDescendants(tree, pending)
}

// addDescendants adds the devices and groups that a cascading deletion of the given objects reaches.
func (x *selected) addDescendants(tree groups.Tree, pending []ids.Object) error {
	seen := map[ids.Object]bool{}
	for ; len(pending) > 0; pending = pending[1:] {
		id := pending[0]
		if seen[id] {
			continue
		}
		seen[id] = true
		if tree.Has(id) {
			x.groups[id] = true
		}
		children, err := x.links(id, childRelations...)
		if err == nil {
			err = x.addDevice(id)
		}
		if err != nil {
			return err
		}
		for _, child := range children {
			pending = append(pending, child.Other)
		}
	}
	return nil
}

// batchSize is the number of devices at which a batch ends, unless that would separate a gateway from its end devices.
const batchSize = 50

// batches divides the devices in the order of their IDs, in which the backup has their records.
func (x *selected) batches() (all [][]ids.Object) {
	sorted := slices.SortedFunc(maps.Keys(x.devices), func(a, b ids.Object) int {
		return cmp.Or(cmp.Compare(x.devices[a], x.devices[b]), cmp.Compare(a, b))
	})
	start := 0
	for i := 1; i <= len(sorted); i++ {
		if i == len(sorted) || i-start >= batchSize && x.devices[sorted[i]] != x.devices[sorted[i-1]] {
			all = append(all, sorted[start:i])
			start = i
		}
	}
	return all
}
