// Package newest keeps in memory the keys of the newest measurements, for each tenant in each
// shard. The store orders measurements by device, so it cannot tell them without a seek for
// each device.
//
//	the first question, or Prepare ── one sweep over the devices ──▶ head
//	a commit ── the keys of its rows and chunks ──▶ head, which drops its oldest keys
//
// It promises that Keys has every measurement above its floor that was committed before the
// call. A key is only a hint: its measurement may be gone. So the index need not know of
// deletions, moves or retention. It stores nothing.
package newest

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// maxHeads bounds the tenants of a shard that have a head. The least recently used one gives way.
const maxHeads = 64

// Index is the heads of a node. Its methods may be called concurrently.
type Index struct {
	state  history.State
	shards []shardHeads
}

// shardHeads are the heads of one shard.
type shardHeads struct {
	followed atomic.Bool // there is a head

	mu    sync.Mutex // guards heads and what they hold; never held while the store is read
	heads []*head    // the most recently used one last
}

// New returns an Index without heads. Its Wrote must be told of each commit to state.
func New(state history.State, shards ids.Shards) *Index {
	return &Index{state: state, shards: make([]shardHeads, shards)}
}

// Wrote notes the measurements of a commit. It is called before anybody is told of the commit.
func (x *Index) Wrote(batches []wire.ShardBatch) {
	for _, b := range batches {
		if int(b.Shard) < len(x.shards) && b.Batch != nil && x.shards[b.Shard].followed.Load() {
			x.shards[b.Shard].note(b.Batch)
		}
	}
}

func (s *shardHeads) note(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // it was written, so it is whole
		if w.Kind == wire.Put && (w.Class == wire.ClassMeasurement || w.Class == wire.ClassChunk) {
			s.notePut(&w)
		}
		return nil
	})
}

func (s *shardHeads) notePut(w *wire.Write) {
	key, tenant, err := series.ParseKey(w.Key)
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.findLocked(tenant)
	if err != nil || h == nil {
		return
	}
	if w.Class == wire.ClassMeasurement {
		h.add(key)
	} else if h.addChunk(key, w.Value) != nil {
		s.dropLocked(h) // the next sweep reports the damage
	}
}

func (s *shardHeads) findLocked(tenant series.Tenant) *head {
	for _, h := range slices.Backward(s.heads) {
		if h.tenant == tenant {
			return h
		}
	}
	return nil
}

func (s *shardHeads) dropLocked(h *head) {
	s.heads = slices.DeleteFunc(s.heads, func(other *head) bool { return other == h })
}

// Keys are the keys of a tenant's newest measurements in a shard, at one moment.
type Keys struct {
	// List has the newest key first. It must not be changed.
	List []series.Key
	// Floor is where List ends: measurements at or below it may be missing. With the zero Key none is.
	Floor series.Key

	shard *shardHeads
	head  *head
	edits int // of head at that moment
}

// Keys returns the keys of a tenant in a shard. Without a head it sweeps the store first.
func (x *Index) Keys(ctx context.Context, shard ids.Shard, tenant series.Tenant) (*Keys, error) {
	s := &x.shards[shard]
	for {
		h, created := s.use(tenant)
		if created {
			if err := x.fill(ctx, shard, h); err != nil {
				return nil, err
			}
		}
		select {
		case <-h.filled:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if keys := s.keysOf(h); keys != nil {
			return keys, nil
		}
	}
}

// use returns the tenant's head. The caller must fill a head that was created.
func (s *shardHeads) use(tenant series.Tenant) (h *head, created bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if h = s.findLocked(tenant); h == nil {
		h, created = &head{tenant: tenant, filled: make(chan struct{})}, true
	}
	if s.dropLocked(h); len(s.heads) == maxHeads {
		s.dropLocked(s.heads[0])
	}
	s.heads = append(s.heads, h)
	s.followed.Store(true)
	return h, created
}

// keysOf returns nil for a head that was dropped, because that has missed commits.
func (s *shardHeads) keysOf(h *head) *Keys {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.heads, h) {
		return nil
	}
	h.trim()
	h.shared = true
	return &Keys{List: h.sorted, Floor: h.floor, shard: s, head: h, edits: h.edits}
}

// fill adds what the store has. The head notes commits already, so the sweep needs no snapshot.
func (x *Index) fill(ctx context.Context, shard ids.Shard, h *head) error {
	defer close(h.filled)
	s, all := &x.shards[shard], history.Everyone{State: x.state, Shard: shard, Tenant: h.tenant}
	err := all.NewestKeys(func(k series.Key) (from int64) {
		if ctx.Err() != nil {
			return series.MaxTime + 1
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		h.add(k)
		return h.floor.Time
	})
	if err = cmp.Or(err, ctx.Err()); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.dropLocked(h)
	}
	return err
}

// Prepare gives a tenant a head if the shard has room for it, so that no question waits for the sweep.
func (x *Index) Prepare(ctx context.Context, shard ids.Shard, tenant series.Tenant) (err error) {
	s := &x.shards[shard]
	s.mu.Lock()
	missing := len(s.heads) < maxHeads && s.findLocked(tenant) == nil
	s.mu.Unlock()
	if missing {
		_, err = x.Keys(ctx, shard, tenant)
	}
	return err
}

// Forget drops keys of the list whose measurements were found to be gone after Keys returned. It
// may sort gone. A head that has lost most of its keys is dropped, and filled again when it is needed.
func (k *Keys) Forget(gone []series.Key) {
	if len(gone) == 0 {
		return
	}
	k.shard.mu.Lock()
	defer k.shard.mu.Unlock()
	if k.head.edits != k.edits { // one of the keys may have been written again
		return
	}
	if k.head.remove(gone); k.head.isDrained() {
		k.shard.dropLocked(k.head)
	}
}
