package app

import (
	"context"
	"net/url"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// removeTenantRecords deletes the remaining records of a tenant from all shards, after its managed objects
// are gone. The argument tenant is the name in its storage form (see access.Stored).
func (a *App) removeTenantRecords(ctx context.Context, tenant string) error {
	if tenant == access.Stored(access.Management) {
		return api.Refuse(api.ErrConflict, "The tenant %s cannot be removed, because it is the built-in management tenant.", access.Management)
	}
	return a.services.RemoveTenant(ctx, tenant)
}

// clearTenantName runs before a tenant is created, and deletes the records that an earlier tenant of the same
// name has left behind. It deletes nothing if devices have already registered under that tenant name, so that
// those devices keep their data.
func (a *App) clearTenantName(ctx context.Context, id string) error {
	all, err := filter.Language{}.Selection(url.Values{})
	if err != nil {
		return err
	}
	objects, err := a.backend(id).Objects(ctx, all, api.Page{Size: 2})
	connector := a.bulk(id).Connector()
	if err != nil || slices.ContainsFunc(objects.Items, func(m platform.ManagedObject) bool { return m.ID != connector }) {
		return err
	}
	err = a.services.RemoveTenant(ctx, access.Stored(id))
	a.services.ForgetTenant(access.Stored(id)) // this node may get the next request before it refreshes its tenants
	return err
}

// removeDecoding deletes the payloads that are waiting for a tenant's decoders.
func (a *App) removeDecoding(ctx context.Context, tenant string) error {
	return a.decoders.In(tenant).DropAll(ctx, a.allShards())
}

// forgetRemovedTenants clears the cached data of every tenant that has been removed since the previous call,
// even if a tenant of the same name has been created again. The map created holds the creation time of every
// current tenant.
func (a *App) forgetRemovedTenants(created map[string]time.Time) {
	before := a.tenants.created.Swap(&created)
	if before == nil {
		return
	}
	for tenant, then := range *before {
		if !then.Equal(created[tenant]) {
			a.services.ForgetTenant(tenant)
		}
	}
}
