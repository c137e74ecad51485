package campaigns

import (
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

// confirmWake rejects a prototype that wakes devices, unless the sender of the request has accepted the calls. The
// function find runs the given Selector over the devices.
func (s *Service) confirmWake(ctx context.Context, prototype []byte, find func(Selector) error) error {
	if !platform.PrototypeWakes(prototype) || api.IsConfirmed(ctx, api.WakeDevices) {
		return nil
	}
	var devices, calls int64
	err := find(s.store.NewSelector(platform.MaxPageSize, func(page []ids.Object) error {
		withNumber, err := s.wakeCosts.CountNumbers(ctx, s.store.Tenant, page)
		devices += int64(len(page))
		calls += withNumber
		return err
	}))
	if err != nil {
		return err
	}
	budget, err := s.wakeCosts.DescribeBudget(s.store.Tenant)
	if err != nil {
		return err
	}
	return api.RequireConfirmation(ctx, platform.Effect{
		Code: api.WakeDevices, Counts: map[string]int64{"devices": devices, "calls": calls},
		Message: fmt.Sprintf("This may cause %s to the provider, one for each device that has a number and is asleep. It selects %s. %s",
			human.Count(calls, "call"), human.Count(devices, "device"), budget),
	})
}
