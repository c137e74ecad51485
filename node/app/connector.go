package app

import (
	"context"
	"io"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/connector"
	"dormouse/node/service/coverage"
)

// newConnector joins the connector devices to the fleet that they register devices in,
// which need not be there yet.
func (a *App) newConnector() *connector.Service {
	return connector.New(connector.Options{
		Env: a.env, State: a.allShards(), Door: a.door, Tenants: a.allTenants, Logger: a.logger,
		Devices: func(tenant string) connector.Devices {
			if a.wrapJobDevices != nil {
				return a.wrapJobDevices(a.jobFleet(tenant))
			}
			return a.jobFleet(tenant)
		},
		Watch: func(tenant string) *coverage.Watch {
			return a.coverage.Watch(&access.Principal{Tenant: access.Named(tenant), Permissions: access.InventoryRead})
		},
		Ensure: func(ctx context.Context, at owner.Here, tenant string) error {
			return a.fleet.In(tenant).EnsureConnector(ctx, at)
		},
	})
}

// allTenants are listed by the names that records have for them.
func (a *App) allTenants() ([]string, error) {
	list := []string{access.Stored(access.Management)}
	err := a.store.Scan(ids.System, wire.ClassTenant, nil, nil, false, func(key, _ []byte) bool {
		if tenant := access.Stored(string(key)); tenant != list[0] {
			list = append(list, tenant)
		}
		return true
	})
	return list, err
}

// bulk is files of registrations as a tenant sees them.
type bulk struct {
	a      *App
	tenant string // as records name it
}

func (a *App) bulk(tenant string) api.Bulk { return bulk{a, access.Stored(tenant)} }

// Upload implements api.Bulk.
func (b bulk) Upload(ctx context.Context, u api.BulkFile, file io.Reader) (ids.Operation, error) {
	return b.a.connector.Upload(ctx, b.tenant, u, file)
}

// Results implements api.Bulk.
func (b bulk) Results(ctx context.Context, id ids.Operation, withCodes bool, w io.Writer) error {
	if withCodes {
		return b.a.connector.CodedResults(ctx, b.tenant, id, w)
	}
	return b.a.connector.Results(ctx, b.tenant, id, w)
}

// Export implements api.Bulk.
func (b bulk) Export(ctx context.Context, keys bool, only []ids.Object, w io.Writer) error {
	return b.a.fleet.In(b.tenant).Export(ctx, keys, only, w)
}

// Retire implements api.Bulk.
func (b bulk) Retire(ctx context.Context) error {
	return b.a.removeTenantRecords(ctx, b.tenant)
}

// Connector implements api.Bulk.
func (b bulk) Connector() ids.Object { return b.a.env.Key.Connector(b.tenant) }
