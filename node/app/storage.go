package app

import (
	"context"
	"errors"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet"
	"dormouse/node/service/quota"
)

// newStorage creates the service that enforces each tenant's quota of stored bytes, and connects it to
// the tenants' alarms and to the deletion of expired data.
func (a *App) newStorage() *quota.Service {
	return quota.New(quota.Options{
		Door: a.door, Meter: a.meter, Quota: a.storedQuota, Tenants: a.allTenants, Logger: a.logger,
		Alarms: func(tenant string) api.AlarmRaiser { return a.telemetry.In(tenant) },
		DeleteExpired: func(ctx context.Context, at owner.Here, tenant string) error {
			return a.telemetry.In(tenant).DeleteExpired(ctx, at)
		},
	})
}

func (a *App) measureStorage() {
	a.metrics.Gauge("tenants_over_quota", "Tenants that have used up their quota of stored bytes.", func() (full float64) {
		for _, l := range a.storage.Levels() {
			full += float64(bit(l.Full()))
		}
		return full
	})
	byTenant := func(name, help string, read func(quota.Level) int64) {
		a.metrics.GaugesBy(name, help, "tenant", func() map[string]float64 {
			values := map[string]float64{}
			for _, l := range a.storage.Levels() {
				values[access.Named(l.Tenant)] = float64(read(l))
			}
			return values
		})
	}
	byTenant("tenant_stored_bytes", "Bytes stored by a tenant that has a quota.", func(l quota.Level) int64 { return l.Bytes })
	byTenant("tenant_quota_bytes", "Storage quota of a tenant, in bytes.", func(l quota.Level) int64 { return l.Quota })
}

// These are the numbers of bytes that a bulk operation or an import reserves in the tenant's storage quota.
// Each operation that it creates takes operationBytes plus the length of the operation's texts, and each
// device takes deviceBytes.
const (
	operationBytes = 128
	deviceBytes    = 512
)

// jobFleet wraps a tenant's device management service (the fleet) for use by bulk operations and imports, and
// checks the storage quota before each write. Checking only the request that starts such a job would not be
// enough, because the job keeps storing data long afterwards.
type jobFleet struct {
	*fleet.Fleet
	storage *quota.Service
	tenant  string // the tenant's ID
}

func (a *App) jobFleet(tenant string) jobFleet {
	return jobFleet{a.fleet.In(tenant), a.storage, access.Named(tenant)}
}

// withinQuota reserves bytes in the tenant's storage quota and then calls store. If the quota is used
// up, it returns api.ErrLimit without calling store.
func (f jobFleet) withinQuota(ctx context.Context, bytes int, store func() error) error {
	room, err := f.storage.Reserve(ctx, f.tenant, int64(bytes))
	if errors.Is(err, api.ErrLimit) { // a job stores this sentence for each device and groups devices by it, so it must not vary
		err = api.Refuse(api.ErrLimit, "The tenant's storage quota (storedBytes) is used up.")
	}
	if err != nil {
		return err
	}
	err = store()
	room.End(err)
	return err
}

// QueueWithReceipt queues an operation for a device, after reserving room for the operation in the
// tenant's storage quota. It implements campaigns.Fleet.
func (f jobFleet) QueueWithReceipt(ctx context.Context, at owner.Here, n platform.NewOperation, r endpoint.Receipt) error {
	return f.withinQuota(ctx, sizeOfOperation(&n), func() error { return f.Fleet.QueueWithReceipt(ctx, at, n, r) })
}

// JoinCampaign adds a device to a campaign like Fleet.JoinCampaign, after reserving room for the
// operation in the tenant's storage quota.
func (f jobFleet) JoinCampaign(ctx context.Context, at owner.Here, device ids.Object, n *platform.NewOperation, t campaign.Terms, check func() error) error {
	return f.withinQuota(ctx, sizeOfOperation(n), func() error { return f.Fleet.JoinCampaign(ctx, at, device, n, t, check) })
}

// sizeOfOperation returns the number of bytes to reserve in the tenant's storage quota for an operation that
// a bulk operation or campaign creates.
func sizeOfOperation(n *platform.NewOperation) int {
	bytes := operationBytes + len(n.Text)
	for _, fragment := range n.Fragments {
		bytes += len(fragment.Name) + len(fragment.Raw)
	}
	return bytes
}

// RegisterAs creates a device, after reserving room for the device in the tenant's storage quota. It
// implements connector.Devices.
func (f jobFleet) RegisterAs(ctx context.Context, d provision.Device, details provision.Details, call fleet.Call, consent ...string) (id ids.Object, err error) {
	err = f.withinQuota(ctx, deviceBytes, func() (err error) {
		id, err = f.Fleet.RegisterAs(ctx, d, details, call, consent...)
		return err
	})
	return id, err
}
