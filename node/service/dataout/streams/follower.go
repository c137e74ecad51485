package streams

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
)

// retryPause is how long a Follower waits before it retries a shard that it could not read.
const retryPause = time.Second

// Follower reads a tenant's change logs in all shards on behalf of one streaming client. It must be
// used by only one goroutine.
type Follower struct {
	hub    *Hub
	tenant *tenantLog
	kinds  changelog.Kinds
	live   bool // the Hub renews the leases for this follower's kinds
	wake   chan struct{}

	started time.Time

	position feed.Position
	since    []uint64    // per shard, the value for feed.Limits.Since
	seen     []uint64    // per shard, the tenantLog version that has been read completely; initially 0
	retry    []time.Time // per shard, the earliest time to retry after a failed read
	turn     int         // the shard to read next; starts at random, so short-lived followers favour no shard
}

// Batch holds consecutive messages from one shard's change log. It is empty if that part of the log had
// only other kinds of changes. Messages is shared with other followers and must not be modified.
type Batch struct {
	Shard    ids.Shard
	Messages []feed.Message
}

// Follow returns a Follower for a client that has its own registered log reader. places holds that
// reader's stored state in each shard, from which the Follower continues. The caller must close the
// Follower.
func (h *Hub) Follow(id Identity, kinds changelog.Kinds, places []feed.Place) *Follower {
	f := h.newFollower(id, kinds, false)
	for shard, p := range places {
		f.position[shard] = p.Cursor
		f.since[shard] = p.Since
	}
	return f
}

// FollowLive returns a Follower that reads the change log from the given position, for a client that has no
// registered log reader of its own. The shards log changes for such clients only under expiring leases (see
// [Hub.Lease]). The Hub renews these leases until the caller closes the Follower.
func (h *Hub) FollowLive(id Identity, kinds changelog.Kinds, from feed.Position) *Follower {
	f := h.newFollower(id, kinds, true)
	copy(f.position, from)
	return f
}

func (h *Hub) newFollower(id Identity, kinds changelog.Kinds, live bool) *Follower {
	n := h.o.Log.Shards()
	f := &Follower{
		hub: h, kinds: kinds, live: live, wake: make(chan struct{}, 1), tenant: h.openTenant(id), turn: rand.N(int(n)),
		position: make(feed.Position, n), since: make([]uint64, n), seen: make([]uint64, n), retry: make([]time.Time, n),
		started: time.Now(),
	}
	f.tenant.add(f)
	return f
}

// Close unregisters the Follower from its Hub.
func (f *Follower) Close() { f.tenant.remove(f) }

// Position returns the log position after all batches that Next has returned. Later calls of Next
// modify the returned slice.
func (f *Follower) Position() feed.Position { return f.position }

// Next returns the next batch of messages, taking the shards in round-robin order. If no batch is available,
// it waits for one. The Boolean result is false if the channel stop was closed first. A shard that cannot be
// read is retried later. Next returns an error only if ctx has ended or the tenant has been removed, after
// which [Follower.Position] is invalid.
func (f *Follower) Next(ctx context.Context, stop <-chan struct{}) (Batch, bool, error) {
	for {
		var retry <-chan time.Time
		for range f.position {
			shard := ids.Shard(f.turn % len(f.position))
			f.turn = int(shard) + 1
			if f.kinds == 0 || f.seen[shard] == f.tenant.versions[shard].Load() {
				continue
			}
			if time.Now().Before(f.retry[shard]) {
				retry = time.After(retryPause)
				continue
			}
			b, moved, err := f.readShard(ctx, shard)
			switch {
			case ctx.Err() != nil || err != nil && timing.IsClosed(stop): // check stop here, because a read can take a long time to fail
				return Batch{}, false, context.Cause(ctx)
			case err != nil:
				retry = time.After(retryPause)
			case len(b.Messages) > 0 && !f.hub.exists(f.tenant.key):
				return Batch{}, false, errLoginEnded // the messages may belong to a new tenant with the same name
			case moved:
				return b, true, nil
			}
		}
		select {
		case <-ctx.Done():
			return Batch{}, false, context.Cause(ctx)
		case <-stop:
			return Batch{}, false, context.Cause(ctx)
		case <-f.wake:
		case <-retry:
		}
	}
}

// readShard reads the next page of a shard's change log, and advances the follower's position. moved
// reports whether the position has changed or messages were read.
func (f *Follower) readShard(ctx context.Context, shard ids.Shard) (b Batch, moved bool, err error) {
	after := f.position[shard]
	p, err := f.hub.pages.get(ctx, f.hub, pageKey{f.tenant, shard, after, f.kinds, f.since[shard]}, f.started)
	if err != nil {
		f.hub.o.Logger.Debug("a stream cannot read a shard", "shard", shard, "error", err)
		f.retry[shard] = time.Now().Add(retryPause)
		if errors.Is(err, api.ErrNotFound) {
			f.tenant.forgetLeases()
		}
		return b, false, err
	}
	if !p.More {
		f.seen[shard] = p.version
	}
	if f.seen[shard] != f.tenant.versions[shard].Load() {
		f.signal() // the page may predate the commit that woke this follower, so read again
	}
	f.position[shard] = p.Next
	return Batch{shard, p.Messages}, p.Next != after || len(p.Messages) > 0, nil
}

func (f *Follower) signal() {
	timing.Wake(f.wake)
}
