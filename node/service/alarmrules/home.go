package alarmrules

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// A tenant's home shard is the shard of its connector device. The leader of that shard performs the
// work that must be done only once per tenant.

// maxFloodRest is the longest time between two checks for mass outages.
const maxFloodRest = 10 * time.Second

// tenantTaskState holds the state of the alarm rule work that only one node does for a tenant:
// detecting mass outages. That node is the leader of the shard that stores the tenant's connector device (the
// inventory entry that represents the server).
type tenantTaskState struct {
	nextFloods time.Time
	complete   time.Time // when all shards last responded
	isQuiet    bool      // the tenant has no rule that detects floods and no open flood alarm
}

// runTenantTasks periodically checks for mass outages, until
// ctx is done. So that only one node does this for each tenant, it handles only the tenants whose connector
// device (the inventory entry that represents the server) is in a shard that this node leads.
func (s *Service) runTenantTasks(ctx context.Context) {
	homes := map[string]tenantTaskState{}
	for timing.Sleep(ctx, lookEvery) {
		l, unread := s.readAllTenantsRules()
		tenants, err := s.Tenants()
		if cmp.Or(unread, err) != nil { // the sweep logs any failure
			continue
		}
		led := map[string]tenantTaskState{}
		for _, tenant := range tenants {
			if at, isLed := s.door.Led(s.env.Shards.OfObject(s.env.Key.Connector(tenant))); isLed {
				h := cmp.Or(homes[tenant], tenantTaskState{complete: time.Now()})
				if err := s.In(tenant).runDueTenantTasks(ctx, at, l.of(tenant), &h); err != nil && ctx.Err() == nil {
					s.door.Logger.Warn("cannot update the flood alarms of alarm rules", "tenant", access.Named(tenant), "error", err)
				}
				led[tenant] = h
			}
		}
		homes = led
	}
}

// runDueTenantTasks checks for mass outages of a tenant's devices, if that is due.
func (s *Service) runDueTenantTasks(ctx context.Context, at owner.Here, b *book, h *tenantTaskState) (err error) {
	now := time.Now()
	rules := slices.DeleteFunc(slices.Clone(b.set.Rules()), func(r *alarmrule.Rule) bool { return !r.Floods() && len(r.Flooded) == 0 })
	if len(rules) == 0 {
		h.complete = now
	}
	if (len(rules) > 0 || !h.isQuiet) && !now.Before(h.nextFloods) {
		err = s.decideFloods(ctx, at, b, rules, h)
		h.isQuiet = len(rules) == 0 && err == nil
		h.nextFloods = now.Add(min(wholeRest*time.Since(now), maxFloodRest))
	}
	return err
}
