package app

import (
	"context"

	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/fleet/statusindex"
	"dormouse/node/service/retention"
)

// newOperationStore returns the service entry for the maintenance of stored operations.
func (a *App) newOperationStore(bulk *campaigns.Service) serviceEntry {
	expiry := retention.OperationExpiry{
		Door: a.door, Tenants: a.allTenants, Policy: a.retention.OperationPolicy, TenantOf: a.fleet.TenantOfLocal, NeededIn: bulk.NeededOperations,
		OfKeptRuns: bulk.OperationsOfKeptRuns,
	}
	tasks := append(statusindex.Tasks(a.door), expiry.Task())
	return serviceEntry{Name: "index and expiry of operations", Run: func(ctx context.Context) { owner.RunAll(ctx, tasks...) }}
}

// tenantsKeepingOperations returns the tenants that could have a retention rule for all operations, and need one.
func (a *App) tenantsKeepingOperations() (names []string) {
	tenants, _ := a.allTenants() // a diagnosis reports this failure with the subscriptions
	for _, tenant := range tenants {
		if policy, err := a.retention.OperationPolicy(tenant); err == nil && !policy.CoversAll() {
			names = append(names, access.Named(tenant))
		}
	}
	return names
}
