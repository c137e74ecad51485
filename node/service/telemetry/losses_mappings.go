package telemetry

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// mappingAlarmTimeout is the timeout for each of the two steps that follow the removal of a resource mapping:
	// finding the affected devices, and raising alarms for their tenants.
	mappingAlarmTimeout = time.Minute
	// maxNamedResources is the maximum number of resources that the alarm about a removed mapping
	// names.
	maxNamedResources = 10
)

// MappingsRemoved warns tenants that some of their devices' resources are no longer recorded, because the
// management tenant changed an LwM2M object's definition or mappings, which they inherit. The map lost holds
// the names of those resources for each tenant.
//
// A tenant receives an alarm only if it has a device with that object. If the search for such devices fails,
// every tenant in the map receives the alarm. MappingsRemoved returns an error if some alarm could not be raised.
func (s *Losses) MappingsRemoved(ctx context.Context, object uint16, lost map[string][]string) (unraised error) {
	affected, err := s.findTenantsWith(ctx, object)
	ctx, cancel := context.WithTimeout(ctx, mappingAlarmTimeout)
	defer cancel()
	for _, tenant := range slices.Sorted(maps.Keys(lost)) {
		if err == nil && !slices.Contains(affected, tenant) {
			continue
		}
		names := lost[tenant]
		if more := len(names) - maxNamedResources; more > 0 {
			names = append(slices.Clone(names[:maxNamedResources]), fmt.Sprint("and ", more, " more"))
		}
		text := fmt.Sprintf("The management tenant has changed or removed the device type for object %d, which this tenant inherits. "+
			"These resources are no longer recorded as before: %s. To record them again, add your own object definition and mappings.", object, strings.Join(names, ", "))
		for {
			failed := s.raise(ctx, tenant, fmt.Sprint(MappingRemovedAlarm, object), text)
			if failed == nil {
				break
			}
			if !timing.Sleep(ctx, time.Second) {
				unraised = errors.Join(unraised, fmt.Errorf("raising the alarm of the tenant %s: %w", access.Named(tenant), failed))
				break
			}
		}
	}
	return unraised
}

// findTenantsWith returns the tenants that have a device whose registration lists the given LwM2M object. A
// tenant appears once for each shard in which it has such a device.
func (s *Losses) findTenantsWith(ctx context.Context, object uint16) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, mappingAlarmTimeout)
	defer cancel()
	lists, err := owner.AskLeaders(s.o.Door, func(shard ids.Shard) ([]string, error) {
		return tenantsWithObject.Call(ctx, s, objectArgs{shard, object})
	})
	return slices.Concat(lists...), err
}

type objectArgs struct {
	In     ids.Shard `json:"shard"`
	Object uint16    `json:"object"`
}

// Shard returns the shard whose leader must serve the call. It implements owner.Args.
func (a objectArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var tenantsWithObject = owner.New("tenantsWithObject", owner.Again, (*Losses).scanForObject)

// scanForObject scans the registrations in one shard and returns the sorted tenants that have a device
// with the object a.Object. It runs on the shard's leader, on behalf of findTenantsWith.
func (s *Losses) scanForObject(ctx context.Context, at owner.Here, a *objectArgs) (tenants []string, err error) {
	found := map[string]bool{}
	err = s.o.Door.Env.State.Scan(at.Shard(), wire.ClassRegistration, nil, nil, false, func(_, record []byte) bool {
		var glimpse endpoint.Glimpse
		if glimpse.Parse(record) == nil && !found[string(glimpse.Tenant)] {
			r, err := endpoint.ParseRegistration(record)
			if err == nil && slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return o.Path.Object() == a.Object }) {
				found[r.Tenant] = true
			}
		}
		return ctx.Err() == nil
	})
	return slices.Sorted(maps.Keys(found)), errors.Join(err, ctx.Err())
}
