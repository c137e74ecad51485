package fleettest

import (
	"context"
	"io"
	"log/slog"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/connector"
)

func (n *Node) newConnector(logger *slog.Logger) *connector.Service {
	return connector.New(connector.Options{
		Env: n.Env, State: n.Store, Door: n.Door, Logger: logger,
		Tenants: func() ([]string, error) { return []string{access.Stored(access.Management)}, nil },
		Devices: func(tenant string) connector.Devices { return n.Fleet.In(tenant) },
		Ensure: func(ctx context.Context, at owner.Here, tenant string) error {
			return n.Fleet.In(tenant).EnsureConnector(ctx, at)
		},
	})
}

// Bulk returns a tenant's imports and exports of devices, as admin.Options expects them. The node stores an uploaded
// file, but does not start to import it.
func (n *Node) Bulk(tenant string) api.Bulk { return bulk{n, access.Stored(tenant)} }

type bulk struct {
	n      *Node
	tenant string // the name under which the tenant is stored
}

func (b bulk) Upload(ctx context.Context, f api.BulkFile, file io.Reader) (ids.Operation, error) {
	return b.n.connector.Upload(ctx, b.tenant, f, file)
}

func (b bulk) Results(ctx context.Context, id ids.Operation, withCodes bool, w io.Writer) error {
	if withCodes {
		return b.n.connector.CodedResults(ctx, b.tenant, id, w)
	}
	return b.n.connector.Results(ctx, b.tenant, id, w)
}

func (b bulk) Export(ctx context.Context, keys bool, only []ids.Object, w io.Writer) error {
	return b.n.Fleet.In(b.tenant).Export(ctx, keys, only, w)
}

func (b bulk) Retire(ctx context.Context) error { return b.n.Fleet.ReleaseAll(ctx, b.tenant) }

func (b bulk) Connector() ids.Object { return b.n.Env.Key.Connector(b.tenant) }
