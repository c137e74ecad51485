package app

import (
	"context"
	"net/url"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/settings"
)

// lookEvery is how soon endpoints obey what was changed of a tenant.
const lookEvery = time.Second

// tenants is what endpoints ask of tenants with every message, and the API of each
// registration: this node's copy of the system group, as of the last look.
type tenants struct {
	suspended atomic.Pointer[map[string]bool] // by the name that records have
	several   atomic.Bool                     // there are others than management
	added     atomic.Bool                     // another one has been written since the start; unlike several, it does not lag
	rooms     rooms                           // for devices
	queues    rooms                           // for operations that have not ended
	defaults  settings.Cache
	after     atomic.Pointer[map[string]string]
	created   atomic.Pointer[map[string]time.Time] // by the name that records have
}

// noteWritten sets added if a committed batch has the record of another tenant than management.
func (t *tenants) noteWritten(batches []wire.ShardBatch) {
	for _, b := range batches {
		if b.Shard != ids.System || b.Batch == nil {
			continue
		}
		_ = b.Batch.Each(func(w wire.Write) error { // the store has already parsed the batch
			if w.Kind == wire.Put && w.Class == wire.ClassTenant && string(w.Key) != access.Management {
				t.added.Store(true)
			}
			return nil
		})
	}
}

// Suspended is for endpoint.Env.
func (t *tenants) Suspended() map[string]bool {
	if list := t.suspended.Load(); list != nil {
		return *list
	}
	return nil
}

// After is for endpoint.Env.
func (t *tenants) After(tenant string) string {
	if lists := t.after.Load(); lists != nil {
		return (*lists)[tenant]
	}
	return ""
}

// onlyManagement is for fleet.Fleet: there is no tenant but management, nor will unknown devices go
// to one.
func (a *App) onlyManagement() bool {
	return !a.tenants.several.Load() && a.env.Settings().UnknownTenant == ""
}

// lookAtTenants reads all tenants: there are few.
func (a *App) lookAtTenants() {
	suspended, devices, operations, count := map[string]bool{}, map[string]int64{}, map[string]int64{}, 0
	after, created := map[string]string{}, map[string]time.Time{}
	err := a.store.Scan(ids.System, wire.ClassTenant, nil, nil, false, func(key, value []byte) bool {
		count++
		t, err := access.ParseTenant(string(key), value)
		if err != nil {
			return true // whoever changes tenants tells of it
		}
		created[access.Stored(t.ID)] = t.Created
		if t.Status == access.Suspended {
			suspended[access.Stored(t.ID)] = true
		}
		if text, err := a.postOperations().Commands(t.ID); err != nil {
			a.logger.Warn("cannot read the post-operations of a tenant", "tenant", t.ID, "error", err)
			after[access.Stored(t.ID)] = a.tenants.After(access.Stored(t.ID))
		} else if text != "" {
			after[access.Stored(t.ID)] = text
		}
		if t.Quotas.Devices > 0 {
			devices[access.Stored(t.ID)] = t.Quotas.Devices
		}
		if t.Quotas.Operations > 0 {
			operations[access.Stored(t.ID)] = t.Quotas.Operations
		}
		return true
	})
	if err != nil {
		a.logger.Warn("cannot determine which tenants are suspended", "error", err)
		return
	}
	a.forgetRemovedTenants(created)
	a.tenants.several.Store(count > 1)
	a.tenants.suspended.Store(&suspended)
	a.tenants.after.Store(&after)
	a.tenants.rooms.allow(devices)
	a.tenants.queues.allow(operations)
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
	next := time.NewTicker(lookEvery)
	defer next.Stop()
	for {
		select {
		case <-next.C:
			a.lookAtTenants()
			count(ctx, &a.tenants.rooms, a.devicesOf)
			count(ctx, &a.tenants.queues, a.operationsOf)
		case <-ctx.Done():
			return
		}
	}
}

// count counts for one tenant, if any is due.
func count(ctx context.Context, r *rooms, of func(context.Context, string) (int64, error)) {
	tenant, due := r.due(time.Now())
	if !due {
		return
	}
	begun := time.Now()
	n, err := of(ctx, tenant)
	r.counted(tenant, n, err, begun, time.Now())
}

// hasTenant is for fleet.Fleet.
func (a *App) hasTenant(tenant string) bool {
	_, found, err := a.store.Get(ids.System, wire.ClassTenant, access.TenantKey(tenant), nil)
	return found && err == nil
}

// devicesOf counts the devices of a tenant.
func (a *App) devicesOf(ctx context.Context, tenant string) (int64, error) {
	all, err := filter.Language{}.Selection(url.Values{"fragmentType": {"lwm2mEndpoint"}})
	if err != nil {
		return 0, err
	}
	list, err := a.backend(access.Named(tenant)).Objects(ctx, all, api.Page{Size: 1, Total: true})
	return list.Total, err
}

// operationsOf counts the operations of a tenant that have not ended.
func (a *App) operationsOf(ctx context.Context, tenant string) (count int64, err error) {
	for _, status := range []platform.Status{platform.Pending, platform.Executing} {
		list, err := a.backend(access.Named(tenant)).Operations(ctx, api.OperationFilter{Status: status}, api.Page{Size: 1, Total: true})
		if err != nil {
			return 0, err
		}
		count += list.Total
	}
	return count, nil
}

func (a *App) postOperations() settings.PostOperations {
	return settings.PostOperations{Group: a.access.System(), Env: a.env}
}

// modelOf returns the object definitions of a tenant, which also determine which resources are secret.
func (a *App) modelOf(tenant string) *model.Registry { return a.env.ModelOf(access.Stored(tenant)) }
