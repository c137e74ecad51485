package decoders

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// These constants limit the work of [Service.Reach], which counts the devices whose payloads each decoder
// would receive.
const (
	maxCountedDevices = 20_000 // across all tenants and shards
	maxCountedModels  = 20     // device models reported per decoder
)

// reachArgs is the request with which [Service.Reach] asks one shard how many devices each decoder would
// serve. A device counts if it has the given LwM2M object and matches the decoder's device filter.
type reachArgs struct {
	In      ids.Shard     `json:"shard"`
	Object  uint16        `json:"object"`
	Filters []string      `json:"filters"` // one for each decoder; "" matches all devices
	Groups  search.Groups `json:"groups,omitempty"`
	Devices []ids.Object  `json:"devices,omitempty"` // the devices to check for DecoderReach.Selected
}

// Shard implements owner.Args.
func (a reachArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var countDecoderReach = owner.New("countDecoderReach", owner.Again, (*Service).countReach)

// Reach previews a resource mapping: for each decoder that m names, it counts the devices whose payloads the
// decoder would receive. It returns nil if m names no decoder. It implements api.Decoders.
func (s *Service) Reach(ctx context.Context, tenant string, object uint16, m *devicetype.Mapping, devices []ids.Object) (all []api.DecoderReach, err error) {
	s = s.In(access.Stored(tenant))
	a := reachArgs{Object: object, Groups: m.Groups, Devices: devices}
	for _, action := range m.Actions {
		if action.Decoder != "" {
			a.Filters = append(a.Filters, action.Filter)
			all = append(all, api.DecoderReach{Decoder: action.Decoder, Filter: action.Filter, Models: map[string]int{}, Exact: true})
		}
	}
	if len(all) == 0 {
		return nil, nil
	}
	if a.Groups == nil && s.o.ResolveGroups != nil {
		if a.Groups, err = s.o.ResolveGroups(ctx, s.tenant, m); err != nil {
			return nil, err
		}
	}
	parts, err := owner.AskLeaders(s.o.Door, func(shard ids.Shard) ([]api.DecoderReach, error) {
		args := a
		args.In = shard
		return countDecoderReach.Call(ctx, s, args)
	})
	if err != nil {
		return nil, err
	}
	for i := range all {
		sum := &all[i]
		for _, part := range parts {
			sum.Devices += part[i].Devices
			sum.Exact = sum.Exact && part[i].Exact
			sum.Selected = append(sum.Selected, part[i].Selected...)
			for model, n := range part[i].Models {
				sum.Models[model] += n
			}
		}
		keepCommonModels(sum.Models)
	}
	return all, nil
}

// keepCommonModels trims a map of device counts by model to the maxCountedModels models with the most
// devices.
func keepCommonModels(models map[string]int) {
	names := slices.SortedFunc(maps.Keys(models), func(a, b string) int { return cmp.Or(cmp.Compare(models[b], models[a]), cmp.Compare(a, b)) })
	for _, name := range names[min(len(names), maxCountedModels):] {
		delete(models, name)
	}
}

// countReach counts, for each decoder in the request, the devices in one shard that match the decoder's
// device filter. It runs on the shard's leader. The limit maxCountedDevices is divided among the shards; if
// the scan stops at this shard's share, the counts are marked as inexact.
func (s *Service) countReach(_ context.Context, at owner.Here, a *reachArgs) (counts []api.DecoderReach, err error) {
	searches := make([]search.Search, len(a.Filters))
	for i, filter := range a.Filters {
		searches[i] = search.Selection{Text: filter}.Search()
		counts = append(counts, api.DecoderReach{Models: map[string]int{}})
	}
	// visit calls selected for each filter that matches the device of a registration record.
	visit := func(id ids.Object, record []byte, selected func(*api.DecoderReach, *search.Device)) {
		d, found := s.describeDeviceWithObject(a.Object, record)
		d.ID = id
		if found && len(a.Groups) > 0 && err == nil {
			d.Groups, err = s.o.Env.Groups(id)
		}
		for i := range searches {
			if found && searches[i].Match(&d, a.Groups, time.Time{}) {
				selected(&counts[i], &d)
			}
		}
	}
	left := maxCountedDevices / int(s.o.Env.Shards)
	scanErr := s.o.Env.State.Scan(at.Shard(), wire.ClassRegistration, nil, nil, false, func(key, record []byte) bool {
		left--
		if left >= 0 {
			visit(ids.Endpoint(binary.BigEndian.Uint64(key)).Object(), record, func(c *api.DecoderReach, d *search.Device) {
				c.Devices++
				c.Models[d.Hardware]++
			})
		}
		return left >= 0 && err == nil
	})
	for _, id := range a.Devices {
		if s.o.Env.Shards.OfObject(id) == at.Shard() {
			record, _, getErr := s.o.Env.State.Get(at.Shard(), wire.ClassRegistration, wire.EndpointKey(id.Endpoint()), nil)
			visit(id, record, func(c *api.DecoderReach, _ *search.Device) { c.Selected = append(c.Selected, id.String()) })
			scanErr = cmp.Or(scanErr, getErr)
		}
	}
	for i := range counts {
		counts[i].Exact = left >= 0
	}
	return counts, cmp.Or(err, scanErr)
}

// describeDeviceWithObject parses a device's registration record into the form that search filters are evaluated
// against, leaving out the device's groups. The result found is true only if the device belongs to this
// tenant and has registered the given LwM2M object.
func (s *Service) describeDeviceWithObject(object uint16, record []byte) (d search.Device, found bool) {
	var g endpoint.Glimpse
	if g.Parse(record) != nil || string(g.Tenant) != s.tenant {
		return d, false
	}
	r, err := endpoint.ParseRegistration(record)
	if err != nil || r.Released || !slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return o.Path.Object() == object }) {
		return d, false
	}
	d = search.DescribeDevice(g.Name, g.Fragments)
	d.Predecessors = r.Replacement().Previous.Line
	return d, true
}
