package login

import (
	"log/slog"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

// TenantCache is a node's copy of the facts about tenants that are needed for every message of a device. Reading it takes
// no lock. It is as old as the last call of Refresh, and its zero value knows no tenant.
type TenantCache struct {
	suspended atomic.Pointer[map[string]bool] // the keys of all three maps are stored names
	after     atomic.Pointer[map[string]string]
	created   atomic.Pointer[map[string]time.Time]
	several   atomic.Bool
	added     atomic.Bool
}

// TenantSources are the dependencies of [TenantCache.Refresh].
type TenantSources struct {
	Store wire.Reader // this node's replica of the system group
	// PostOperations returns the commands that a tenant's devices run after each Register.
	PostOperations func(tenant string) (string, error)
	// Forget is called with the stored name of each tenant that has been removed since the previous refresh.
	Forget func(tenant string)
	Logger *slog.Logger
}

// TenantQuotas holds the limits of the tenants that have one, by their stored names.
type TenantQuotas struct{ Devices, Operations map[string]int64 }

// Refresh reads all tenants, of which there are few, and returns their quotas. If it fails, the cache stays as it was.
func (t *TenantCache) Refresh(from TenantSources) (TenantQuotas, error) {
	quotas := TenantQuotas{Devices: map[string]int64{}, Operations: map[string]int64{}}
	suspended, after, created := map[string]bool{}, map[string]string{}, map[string]time.Time{}
	count := 0
	err := from.Store.Scan(ids.System, wire.ClassTenant, nil, nil, false, func(key, value []byte) bool {
		count++
		tenant, err := access.ParseTenant(string(key), value)
		if err != nil {
			return true // whoever changes tenants tells of it
		}
		name := access.Stored(tenant.ID)
		created[name] = tenant.Created
		if tenant.Status == access.Suspended {
			suspended[name] = true
		}
		text, err := from.PostOperations(tenant.ID)
		if err != nil {
			from.Logger.Warn("cannot read the post-operations of a tenant", "tenant", tenant.ID, "error", err)
			after[name] = t.After(name)
		} else if text != "" {
			after[name] = text
		}
		if tenant.Quotas.Devices > 0 {
			quotas.Devices[name] = tenant.Quotas.Devices
		}
		if tenant.Quotas.Operations > 0 {
			quotas.Operations[name] = tenant.Quotas.Operations
		}
		return true
	})
	if err != nil {
		return TenantQuotas{}, err
	}
	t.forgetRemoved(created, from.Forget)
	t.several.Store(count > 1)
	t.suspended.Store(&suspended)
	t.after.Store(&after)
	return quotas, nil
}

// forgetRemoved clears the cached data of every tenant that has been removed since the previous call,
// even if a tenant of the same name has been created again. The map created holds the creation time of every
// current tenant.
func (t *TenantCache) forgetRemoved(created map[string]time.Time, forget func(tenant string)) {
	before := t.created.Swap(&created)
	if before == nil {
		return
	}
	for tenant, then := range *before {
		if !then.Equal(created[tenant]) {
			forget(tenant)
		}
	}
}

// HasSeveral reports whether the last refresh has found other tenants than management.
func (t *TenantCache) HasSeveral() bool { return t.several.Load() }

// WasAdded reports whether another tenant than management has been written since the node started. Unlike HasSeveral,
// it does not wait for a refresh.
func (t *TenantCache) WasAdded() bool { return t.added.Load() }

// NoteWritten lets WasAdded know about committed batches.
func (t *TenantCache) NoteWritten(batches []wire.ShardBatch) {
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

// Suspended returns the stored names of the suspended tenants. The caller must not change the map.
func (t *TenantCache) Suspended() map[string]bool {
	if list := t.suspended.Load(); list != nil {
		return *list
	}
	return nil
}

// After returns the commands that a tenant's devices run after each Register. It takes the tenant's stored name.
func (t *TenantCache) After(tenant string) string {
	if lists := t.after.Load(); lists != nil {
		return (*lists)[tenant]
	}
	return ""
}

// QuotasOf returns the quotas of the tenant with the given stored name. It reads the store, so it sees a new quota
// earlier than a [TenantCache] does.
func (s *Service) QuotasOf(tenant string) (access.Quotas, error) {
	tenant = access.Named(tenant)
	t, err := s.Tenant(&access.Principal{Tenant: tenant, Home: tenant, Permissions: access.TenantRead}, tenant)
	if err != nil {
		return access.Quotas{}, err
	}
	return t.Quotas, nil
}
