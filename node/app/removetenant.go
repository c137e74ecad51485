package app

import (
	"context"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// removeTenantRecords deletes the remaining records of a tenant from all shards, after its managed objects
// are gone. The argument tenant is the name in its storage form (see access.Stored).
func (a *App) removeTenantRecords(ctx context.Context, tenant string) error {
	if tenant == access.Stored(access.Management) {
		return api.Refuse(api.ErrConflict, "The tenant %s cannot be removed, because it is the built-in management tenant.", access.Management)
	}
	return a.dropTenant(ctx, tenant)
}

// dropTenant runs the services' hooks for a tenant, which is given by its stored name, and then the generic deletions.
func (a *App) dropTenant(ctx context.Context, tenant string) error {
	if err := a.services.RemoveTenant(ctx, tenant); err != nil {
		return err
	}
	return a.tenantRecords.Drop(ctx, tenant)
}

// clearTenantName runs before a tenant is created, and deletes the records that an earlier tenant of the same
// name has left behind. It deletes nothing if devices have already registered under that tenant name, so that
// those devices keep their data.
func (a *App) clearTenantName(ctx context.Context, id string) error {
	isInUse, err := a.fleet.In(access.Stored(id)).HasObjects(ctx)
	if err != nil || isInUse {
		return err
	}
	err = a.dropTenant(ctx, access.Stored(id))
	a.services.ForgetTenant(access.Stored(id)) // this node may get the next request before it refreshes its tenants
	return err
}

// removeDecoding deletes the payloads that are waiting for a tenant's decoders.
func (a *App) removeDecoding(ctx context.Context, tenant string) error {
	return a.decoders.In(tenant).DropAll(ctx, a.allShards())
}

// removeChangeLog deletes a tenant's change log with its readers. It ends the subscriptions first, because they would create
// their readers again.
func (a *App) removeChangeLog(ctx context.Context, tenant string) error {
	if err := a.subscriptions.RemoveTenant(ctx, tenant); err != nil {
		return err
	}
	return a.changes.RemoveTenant(ctx, tenant)
}
