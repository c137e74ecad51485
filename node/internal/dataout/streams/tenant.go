package streams

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
)

// A tenant has one leased reader for each kind, which all live clients at all nodes share. So a
// client costs no commit, unless it is the first of its kinds at its node for a while.
const (
	// Linger is how long at least the shards go on logging after the last live client has gone.
	Linger = 10 * time.Minute
	// renewInterval is the age at which a lease is renewed.
	renewInterval = 2 * time.Minute
	// upkeepInterval is how often the hub looks at its leases and pages.
	upkeepInterval = 10 * time.Second
	leaseLength    = Linger + renewInterval + time.Minute
)

// tenantKey tells a tenant from a removed one of the same name.
type tenantKey struct {
	name    string // as the API names it
	created int64
}

// tenantLog is what the followers of one tenant at this node share.
type tenantLog struct {
	key       tenantKey
	stored    string          // the name in records
	versions  []atomic.Uint64 // by shard, from 1: rises when rows are committed
	stopWatch func()
	leasing   chan struct{} // holds a token while somebody takes leases
	opened    time.Time     // when a client last asked for it; Hub.mu guards it

	mu        sync.Mutex // guards what follows
	followers map[*Follower]struct{}
	wanted    changelog.Kinds               // by live followers that were open since the last upkeep
	renewed   map[changelog.Kinds]time.Time // for each kind
}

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

// exists reports that the tenant was not removed.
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

// Lease returns when all shards log the kinds for the tenant's live clients.
func (h *Hub) Lease(ctx context.Context, id Identity, kinds changelog.Kinds) error {
	return h.openTenant(id).lease(ctx, h.o.Log, kinds)
}

// Begin is Lease, and returns the position behind all that is committed now. A live follower from
// there misses no later change.
func (h *Hub) Begin(ctx context.Context, id Identity, kinds changelog.Kinds) (feed.Position, error) {
	t := h.openTenant(id)
	if err := t.lease(ctx, h.o.Log, kinds); err != nil {
		return nil, err
	}
	end, err := h.o.Log.End(ctx, t.stored)
	if errors.Is(err, backend.ErrNotFound) { // a removal of the tenant has begun, and may have failed
		t.forgetLeases()
		err = backend.Refuse(backend.ErrBusy, "The log of changes has to begin anew: try again.")
	}
	return end, err
}

// lease registers the reader of each kind whose lease is missing or old.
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
		kind, began := due&-due, time.Now()
		if _, err := log.Register(ctx, feed.Reader{Tenant: t.stored, ID: uint64(kind), Service: changelog.Streams}, kind, leaseLength); err != nil {
			return err
		}
		t.mu.Lock()
		t.renewed[kind] = began
		t.mu.Unlock()
	}
	return nil
}

// due returns those of the kinds that have no fresh lease.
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

// takeWanted returns the kinds of the live followers since the last call, and whether any follower
// is open.
func (t *tenantLog) takeWanted() (kinds changelog.Kinds, followed bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	kinds, t.wanted = t.wanted, 0
	for f := range t.followers {
		if f.live {
			kinds |= f.kinds
		}
	}
	return kinds, len(t.followers) > 0
}

// tendTenants renews the leases that are in use, and forgets the tenants without clients.
func (h *Hub) tendTenants(ctx context.Context) {
	h.mu.Lock()
	all := slices.Collect(maps.Values(h.tenants))
	h.mu.Unlock()
	for _, t := range all {
		kinds, followed := t.takeWanted()
		if kinds != 0 && h.exists(t.key) {
			if err := t.lease(ctx, h.o.Log, kinds); err != nil && ctx.Err() == nil {
				h.o.Logger.Warn("the lease of a tenant's streams cannot be renewed", "tenant", t.key.name, "error", err)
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
