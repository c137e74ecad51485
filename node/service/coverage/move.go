package coverage

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// MovePlan is what the move of devices to another tenant would do.
type MovePlan struct {
	api.Plan
	// Erasures has the erasures that the move causes, by the named device. Those of end devices are with their gateway.
	Erasures map[ids.Object][]api.ErasureEntry

	endDevices map[ids.Object]plannedEndDevices // by the named device
}

// plannedEndDevices are those that a device had when its move was planned.
type plannedEndDevices struct {
	planned []ids.Object
	fleet   interface {
		EndDeviceIDs(ids.Object) ([]ids.Object, error)
	}
}

// CheckEndDevices returns a conflict if one of the named devices has gained an end device that the plan lacks. Call it
// directly before that device is moved.
func (p *MovePlan) CheckEndDevices(id ids.Object) error {
	then, isPlanned := p.endDevices[id]
	if !isPlanned {
		return nil
	}
	now, err := then.fleet.EndDeviceIDs(id)
	isNew := func(endDevice ids.Object) bool { return !slices.Contains(then.planned, endDevice) }
	if err == nil && slices.ContainsFunc(now, isNew) {
		return api.Refuse(api.ErrConflict, "The gateway %s was not moved, because it has just reported another end device. Repeat the request.", id)
	}
	return err
}

// PlanMove returns what would happen if devices of any tenants were given to the tenant to, together with their end devices.
// It skips the devices that have no inventory entry, and those that belong to that tenant already.
func (s *Service) PlanMove(ctx context.Context, devices []ids.Object, to string) (MovePlan, error) {
	plan := MovePlan{Erasures: map[ids.Object][]api.ErasureEntry{}, endDevices: map[ids.Object]plannedEndDevices{}}
	byTenant := map[string][]ids.Object{}
	movesWith := map[ids.Object]ids.Object{}
	for _, id := range devices {
		from, err := s.Fleet(to).TenantOfDevice(id)
		if errors.Is(err, api.ErrNotFound) || from == to {
			continue
		}
		if err != nil {
			return plan, err
		}
		endDevices, err := s.Fleet(from).EndDeviceIDs(id)
		if err != nil {
			return plan, err
		}
		plan.endDevices[id] = plannedEndDevices{endDevices, s.Fleet(from)}
		for _, member := range append(endDevices, id) {
			if movesWith[member] == 0 {
				byTenant[from] = append(byTenant[from], member)
			}
			if movesWith[member] == 0 || member != id {
				movesWith[member] = id
			}
		}
	}
	for _, from := range slices.Sorted(maps.Keys(byTenant)) {
		part, erasures, err := s.planMoveFrom(ctx, from, to, byTenant[from])
		if err != nil {
			return plan, err
		}
		plan.Add(part)
		for _, e := range erasures {
			plan.Erasures[movesWith[e.Device]] = append(plan.Erasures[movesWith[e.Device]], e)
		}
	}
	return plan, nil
}

// planMoveFrom is PlanMove for the complete list of one tenant's moving devices.
func (s *Service) planMoveFrom(ctx context.Context, from, to string, devices []ids.Object) (plan api.Plan, erasures []api.ErasureEntry, err error) {
	plan.Targets, err = s.Fleet(from).DescribeTargets(ctx, devices)
	loss, lossErr := s.Retention.ReviewMove(ctx, from, to, slices.Clone(devices))
	erased, erasures, erasedErr := s.Erasures.ReviewMove(ctx, from, to, devices)
	undecoded, countErr := s.Fleet(from).CountUndecoded(devices)
	ended, endedErr := s.planEndOfReplacements(from, to, devices)
	err = cmp.Or(err, lossErr, erasedErr, countErr, endedErr)
	if err != nil {
		return plan, nil, err
	}
	for i := range erased {
		for _, e := range erasures {
			erased[i].Devices = append(erased[i].Devices, e.Endpoint)
		}
	}
	whose := "the device"
	if len(devices) > 1 {
		whose = "the devices"
	}
	plan.Effects = slices.Concat(api.Expiring(loss), api.Discarding(undecoded, whose), erased, ended.Effects)
	plan.Implied = ended.Implied
	plan.Notices = s.Watch(&access.Principal{Tenant: from, Permissions: access.InventoryRead}).PreviewRemoval(ctx, devices)
	return plan, erasures, nil
}
