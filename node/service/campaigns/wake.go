package campaigns

import (
	"cmp"
	"context"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// WakeCosts tells a bulk operation what waking its devices may cost. Package node/service/wakeup implements it. Tenants
// are given in their stored form.
type WakeCosts interface {
	// CountNumbers returns how many of the devices can be called.
	CountNumbers(ctx context.Context, tenant string, devices []ids.Object) (int64, error)
	// DescribeBudget says in a sentence how many calls the tenant has left.
	DescribeBudget(tenant string) (string, error)
	// WarnOfFailures returns a warning if any of the tenant's calls have failed today.
	WarnOfFailures(tenant string) []string
}

// ReviewCreation implements api.BulkOperations.
func (s *Service) ReviewCreation(ctx context.Context, r platform.BulkRequest, once api.IdempotencyKey) ([]platform.Effect, error) {
	if !platform.PrototypeWakes(r.Prototype) && r.Selection.FailedParent == 0 {
		deleted, err := s.store.Fleet().Packages().ReviewInstallation(r.Prototype)
		if err != nil || len(deleted) == 0 {
			return nil, err
		}
	}
	err := s.prepareCreation(ctx, &r, once)
	if err != nil {
		return nil, err
	}
	deleted, deletedErr := s.store.Fleet().Packages().ReviewInstallation(r.Prototype)
	calls, err := s.reviewWake(ctx, r.Prototype, func(devices Selector) error { return devices.Run(ctx, &r.Selection) })
	return append(deleted, calls...), cmp.Or(deletedErr, err)
}

// ReviewUpdate implements api.BulkOperations.
func (s *Service) ReviewUpdate(ctx context.Context, id int64, r platform.BulkRequest) ([]platform.Effect, error) {
	if r.Prototype == nil {
		return nil, nil
	}
	j, err := s.prepareUpdate(ctx, id, &r)
	if err != nil {
		return nil, err
	}
	deleted, err := s.store.Fleet().Packages().ReviewInstallation(r.Prototype)
	if err != nil || platform.PrototypeWakes(j.Prototype) {
		return deleted, err
	}
	calls, err := s.reviewWake(ctx, r.Prototype, func(devices Selector) error { return devices.EarlierJob(ctx, id, Planned) })
	return append(deleted, calls...), err
}

// reviewWake returns the effect of a prototype that wakes devices, unless none of them can be called. The function find runs
// the given Selector over the devices.
func (s *Service) reviewWake(ctx context.Context, prototype []byte, find func(Selector) error) ([]platform.Effect, error) {
	if !platform.PrototypeWakes(prototype) {
		return nil, nil
	}
	var devices, calls int64
	err := find(s.store.NewSelector(platform.MaxPageSize, func(page []ids.Object) error {
		withNumber, err := s.wakeCosts.CountNumbers(ctx, s.store.Tenant, page)
		devices += int64(len(page))
		calls += withNumber
		return err
	}))
	if err != nil || calls == 0 {
		return nil, err
	}
	budget, err := s.wakeCosts.DescribeBudget(s.store.Tenant)
	if err != nil {
		return nil, err
	}
	return []platform.Effect{{
		Code: api.WakeDevices, Counts: map[string]int64{"devices": devices, "calls": calls},
		Message: fmt.Sprintf("This may cause %s to the provider, one for each device that has a number and is asleep. It selects %s. %s",
			human.Count(calls, "call"), human.Count(devices, "device"), budget),
	}}, nil
}
