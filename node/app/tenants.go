package app

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
	"dormouse/node/service/quota"
	"dormouse/node/service/settings"
)

// lookEvery is how soon endpoints obey what was changed of a tenant.
const lookEvery = time.Second

// tenants holds what endpoints ask about tenants with every message.
type tenants struct {
	login.TenantCache
	devices    quota.Counts
	operations quota.Counts // of those that have not ended
	defaults   settings.Cache
}

// onlyManagement is for fleet.Fleet: there is no tenant but management, nor will unknown devices go
// to one.
func (a *App) onlyManagement() bool {
	return !a.tenants.HasSeveral() && a.env.Settings().UnknownTenant == ""
}

// lookAtTenants refreshes everything that this node caches about tenants.
func (a *App) lookAtTenants() {
	quotas, err := a.tenants.Refresh(login.TenantSources{
		Store: a.store, PostOperations: a.postOperations().Commands, Forget: a.services.ForgetTenant, Logger: a.logger,
	})
	if err != nil {
		a.logger.Warn("cannot determine which tenants are suspended", "error", err)
		return
	}
	a.tenants.devices.Allow(quotas.Devices)
	a.tenants.operations.Allow(quotas.Operations)
	a.followUnknown()
	if err := a.trust.Refresh(); err != nil {
		a.logger.Warn("cannot read the trusted certificates of tenants", "error", err)
	}
	if err := a.tenants.defaults.Refresh(a.deviceDefaults(), a.allTenants); err != nil {
		a.logger.Warn("cannot read the device defaults of tenants", "error", err)
	}
}

func (a *App) deviceDefaults() settings.Defaults { return settings.Defaults{Group: a.access.System()} }

// keepTenants looks again and again, and counts what those with a quota have.
func (a *App) keepTenants(ctx context.Context) {
	for range timing.Ticks(ctx.Done(), lookEvery) {
		a.lookAtTenants()
		a.tenants.devices.Recount(ctx, a.devicesOf)
		a.tenants.operations.Recount(ctx, a.operationsOf)
	}
}

// hasTenant is for fleet.Fleet.
func (a *App) hasTenant(tenant string) bool {
	_, found, err := a.store.Get(ids.System, wire.ClassTenant, access.TenantKey(tenant), nil)
	return found && err == nil
}

func (a *App) devicesOf(ctx context.Context, tenant string) (int64, error) {
	return quota.CountDevices(ctx, a.backend(access.Named(tenant)))
}

func (a *App) operationsOf(ctx context.Context, tenant string) (int64, error) {
	return quota.CountOperations(ctx, a.backend(access.Named(tenant)))
}

func (a *App) postOperations() settings.PostOperations {
	return settings.PostOperations{Group: a.access.System(), Env: a.env}
}

// modelOf returns the object definitions of a tenant, which also determine which resources are secret.
func (a *App) modelOf(tenant string) *model.Registry { return a.env.ModelOf(access.Stored(tenant)) }

// storedQuota is how many bytes a tenant may store, by the name that records have for it;
// 0 is no bound, as for a tenant that nobody made.
func (a *App) storedQuota(tenant string) int64 {
	quotas, _ := a.access.QuotasOf(tenant) // an error comes with empty quotas
	return quotas.Stored
}
