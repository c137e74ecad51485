package streams

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/changelog"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
)

// retryPause is how long a follower leaves a shard alone that it could not read.
const retryPause = time.Second

// Follower reads the logs of one tenant in all shards. One goroutine uses it.
type Follower struct {
	hub    *Hub
	tenant *tenantLog
	kinds  changelog.Kinds
	live   bool // the hub renews the leases of its kinds
	wake   chan struct{}

	position feed.Position
	since    []uint64    // by shard, as in feed.Limits
	seen     []uint64    // by shard: the version up to which all is read; 0 for none
	retry    []time.Time // by shard
	turn     int         // the shard that is asked next; random at first, which keeps short-lived followers fair
}

// Batch is the next messages of one shard. It may have none, if the shard had only other kinds.
// Other followers share Messages, so nobody may change them.
type Batch struct {
	Shard    ids.Shard
	Messages []feed.Message
}

// Follow returns a follower for a client that has a reader of its own, from that reader's place in
// each shard. The caller closes it.
func (h *Hub) Follow(id Identity, kinds changelog.Kinds, places []feed.Place) *Follower {
	f := h.newFollower(id, kinds, false)
	for shard, p := range places {
		f.position[shard], f.since[shard] = p.Cursor, p.Since
	}
	return f
}

// FollowLive returns a follower for a client that relies on leases. The hub renews them until the
// caller closes it.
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
	}
	f.tenant.add(f)
	return f
}

// Close ends the follower.
func (f *Follower) Close() { f.tenant.remove(f) }

// Position is behind all that Next has returned. Next changes the slice.
func (f *Follower) Position() feed.Position { return f.position }

// Next returns the next batch; the shards take turns. If there is none, it waits until stop is
// closed, and then returns false. A shard that cannot be read is tried again later. The only errors
// are the cause of ctx, and that the tenant was removed; after one, Position means nothing.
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
			case ctx.Err() != nil || err != nil && isClosed(stop): // a read may take long to fail
				return Batch{}, false, context.Cause(ctx)
			case err != nil:
				retry = time.After(retryPause)
			case len(b.Messages) > 0 && !f.hub.exists(f.tenant.key):
				return Batch{}, false, errLoginEnded // the messages may be those of its successor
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

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// readShard reads the next page of a shard. moved says that the position has changed.
func (f *Follower) readShard(ctx context.Context, shard ids.Shard) (b Batch, moved bool, err error) {
	after := f.position[shard]
	p, err := f.hub.pages.get(ctx, f.hub, pageKey{f.tenant, shard, after, f.kinds, f.since[shard]})
	if err != nil {
		f.hub.o.Logger.Debug("a stream cannot read a shard", "shard", shard, "error", err)
		f.retry[shard] = time.Now().Add(retryPause)
		if errors.Is(err, backend.ErrNotFound) {
			f.tenant.forgetLeases()
		}
		return b, false, err
	}
	if !p.More {
		f.seen[shard] = p.version
	}
	if f.seen[shard] != f.tenant.versions[shard].Load() {
		f.signal() // the page may be an old one, whose successor this follower was woken for
	}
	f.position[shard] = p.Next
	return Batch{shard, p.Messages}, p.Next != after || len(p.Messages) > 0, nil
}

func (f *Follower) signal() {
	timing.Wake(f.wake)
}
