package streams

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
)

// These constants control the leases that make the shards log changes for streaming clients. A tenant has one
// expiring log reader for each kind of change, which its clients on all nodes share. A new client therefore
// needs no commit if another client on the same node has recently requested the same kinds.
const (
	// Linger is the minimum time for which the shards continue to log changes after the last live
	// client has disconnected.
	Linger = 10 * time.Minute
	// renewInterval is the age at which the lease of a shared log reader is renewed.
	renewInterval = 2 * time.Minute
	// upkeepInterval is how often the Hub renews its leases and evicts old pages from its cache.
	upkeepInterval = 10 * time.Second
	leaseLength    = Linger + renewInterval + time.Minute
)

// tenantKey identifies a tenant by name and creation time, which distinguishes it from a removed tenant
// with the same name.
type tenantKey struct {
	name    string // the tenant's ID in the API
	created int64
}

// tenantLog holds the state that all followers of one tenant on this node share.
type tenantLog struct {
	key       tenantKey
	stored    string          // the tenant in its stored form (see access.Stored)
	versions  []atomic.Uint64 // per shard, a counter that starts at 1 and increases when rows are committed
	stopWatch func()
	leasing   chan struct{} // a lock that is held while leases are being registered
	opened    time.Time     // when a client last requested this tenantLog; guarded by Hub.mu

	mu        sync.Mutex // guards the following fields
	followers map[*Follower]struct{}
	wanted    changelog.Kinds               // kinds of the live followers closed since the last upkeep
	renewed   map[changelog.Kinds]time.Time // when each kind's lease was last renewed
}

// openTenant returns the shared state for the followers of a tenant. On first use, it creates that
// state and starts watching the tenant's change log.
func (h *Hub) openTenant(id Identity) *tenantLog {
	key := tenantKey{id.Tenant, id.TenantCreated}
	h.mu.Lock()
	defer h.mu.Unlock()
	t := h.tenants[key]
	if t == nil {
		t = &tenantLog{
			key: key, stored: access.Stored(key.name), versions: make([]atomic.Uint64, h.o.Log.Shards()), leasing: make(chan struct{}, 1),
			followers: map[*Follower]struct{}{}, renewed: map[changelog.Kinds]time.Time{},
		}
		for shard := range t.versions {
			t.versions[shard].Store(1)
		}
		t.stopWatch = h.o.Log.Watch(t.stored, t.wake)
		h.tenants[key] = t
	}
	t.opened = time.Now()
	return t
}

// exists reports whether the tenant still exists, and has not been replaced by a new tenant with the
// same name.
func (h *Hub) exists(key tenantKey) bool {
	t, err := h.o.Users.Tenant(inspector(&Identity{Home: key.name}), key.name)
	return err == nil && t.Created.UnixMilli() == key.created
}

func (t *tenantLog) wake(shard ids.Shard) {
	t.versions[shard].Add(1)
	t.mu.Lock()
	defer t.mu.Unlock()
	for f := range t.followers {
		f.signal()
	}
}

func (t *tenantLog) add(f *Follower) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.followers[f] = struct{}{}
}

func (t *tenantLog) remove(f *Follower) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.followers, f)
	if f.live {
		t.wanted |= f.kinds
	}
}

// Lease ensures that all shards log the given kinds of changes for the tenant's live clients, which
// have no log reader of their own. It takes or renews an expiring lease for each kind, and returns when
// the leases are committed.
func (h *Hub) Lease(ctx context.Context, id Identity, kinds changelog.Kinds) error {
	return h.openTenant(id).lease(ctx, h.o.Log, kinds)
}

// Begin makes the shards log the given kinds of changes (see [Hub.Lease]), and then returns the current end
// of the tenant's change log. A Follower that FollowLive starts at this position misses no later change.
func (h *Hub) Begin(ctx context.Context, id Identity, kinds changelog.Kinds) (feed.Position, error) {
	t := h.openTenant(id)
	if err := t.lease(ctx, h.o.Log, kinds); err != nil {
		return nil, err
	}
	end, err := h.o.Log.End(ctx, t.stored)
	if errors.Is(err, api.ErrNotFound) { // the tenant's removal has deleted the log, although the removal may have failed
		t.forgetLeases()
		err = api.Refuse(api.ErrBusy, "The tenant's change log was deleted and has to be created again. Try again.")
	}
	return end, err
}

// lease registers the tenant's shared log reader for each of the given kinds whose lease is missing or
// due for renewal.
func (t *tenantLog) lease(ctx context.Context, log *feed.Log, kinds changelog.Kinds) error {
	if t.due(kinds) == 0 {
		return nil
	}
	select {
	case t.leasing <- struct{}{}:
		defer func() { <-t.leasing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for due := t.due(kinds); due != 0; due &= due - 1 {
		kind := due & -due
		began := time.Now()
		if _, err := log.Register(ctx, feed.Reader{Tenant: t.stored, ID: uint64(kind), Service: changelog.Streams}, kind, leaseLength); err != nil {
			return err
		}
		t.mu.Lock()
		t.renewed[kind] = began
		t.mu.Unlock()
	}
	return nil
}

// due returns the subset of kinds whose leases are missing or due for renewal.
func (t *tenantLog) due(kinds changelog.Kinds) changelog.Kinds {
	t.mu.Lock()
	defer t.mu.Unlock()
	for kind, at := range t.renewed {
		if time.Since(at) < renewInterval {
			kinds &^= kind
		}
	}
	return kinds
}

func (t *tenantLog) forgetLeases() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.renewed)
}

// takeWanted returns the kinds of changes that the tenant's streaming clients have needed since the last
// call, so that their leases can be renewed. The result followed reports whether the tenant still has an open
// Follower on this node.
func (t *tenantLog) takeWanted() (kinds changelog.Kinds, followed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	kinds = t.wanted
	t.wanted = 0
	for f := range t.followers {
		if f.live {
			kinds |= f.kinds
		}
	}
	return kinds, len(t.followers) > 0
}

// maintainTenants renews the change log leases that live followers need, and discards the state of tenants
// that have no clients.
func (h *Hub) maintainTenants(ctx context.Context) {
	h.mu.Lock()
	all := slices.Collect(maps.Values(h.tenants))
	h.mu.Unlock()
	for _, t := range all {
		kinds, followed := t.takeWanted()
		if kinds != 0 && h.exists(t.key) {
			if err := t.lease(ctx, h.o.Log, kinds); err != nil && ctx.Err() == nil {
				h.o.Logger.Warn("cannot renew the lease that keeps changes logged for a tenant's streams", "tenant", t.key.name, "error", err)
			}
		}
		if !followed {
			h.closeIfIdle(t)
		}
	}
}

func (h *Hub) closeIfIdle(t *tenantLog) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t.mu.Lock()
	idle := len(t.followers) == 0 && time.Since(t.opened) > renewInterval
	t.mu.Unlock()
	if idle {
		delete(h.tenants, t.key)
		t.stopWatch()
	}
}
