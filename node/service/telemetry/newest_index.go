package telemetry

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

// maxHeads is the maximum number of tenants that are indexed in one shard. Beyond that, the least
// recently used tenant is evicted.
const maxHeads = 64

// NewestIndex tracks the keys of the newest measurements for each tenant in each shard of a node. Its methods
// may be called concurrently.
type NewestIndex struct {
	state  wire.Reader
	shards []shardHeads
}

// shardHeads holds the newest measurement keys of each indexed tenant in one shard.
type shardHeads struct {
	followed atomic.Bool // set once a tenant is indexed, so that commits must be tracked

	mu    sync.Mutex // guards heads and their contents; never held while the store is read
	heads []*head    // the most recently used head is last
}

// NewNewestIndex returns an empty NewestIndex over state. The caller must pass every commit to that state to the index's
// Wrote method.
func NewNewestIndex(state wire.Reader, shards ids.Shards) *NewestIndex {
	return &NewestIndex{state: state, shards: make([]shardHeads, shards)}
}

// Wrote adds the keys of the measurements in a commit to the index. It must be called before the commit
// is acknowledged to anyone.
func (x *NewestIndex) Wrote(batches []wire.ShardBatch) {
	for _, b := range batches {
		if int(b.Shard) < len(x.shards) && b.Batch != nil && x.shards[b.Shard].followed.Load() {
			x.shards[b.Shard].note(b.Batch)
		}
	}
}

func (s *shardHeads) note(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // the batch was written, so it is well formed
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
		for range series.CountRows(w.Value) {
			h.add(key)
			key.N++
		}
	} else if h.addChunk(key, w.Value) != nil {
		s.dropLocked(h) // the next scan reports the damaged chunk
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

// NewestKeys is a snapshot of the keys of one tenant's newest measurements in one shard.
type NewestKeys struct {
	// List holds the keys, newest first. Callers must not modify it.
	List []series.Key
	// Floor marks the end of List: the measurement with this key and older measurements may be missing
	// from it. If Floor is the zero Key, no measurement is missing.
	Floor series.Key

	shard *shardHeads
	head  *head
	edits int // the value of head.edits when the snapshot was taken
}

// Keys returns the keys of the tenant's newest measurements in the shard. If the tenant is not indexed
// yet, Keys first scans the store.
func (x *NewestIndex) Keys(ctx context.Context, shard ids.Shard, tenant series.Tenant) (*NewestKeys, error) {
	s := &x.shards[shard]
	for {
		h, created := s.getOrCreateHead(tenant)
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

// getOrCreateHead returns the tenant's list of newest measurement keys, and marks the list as most recently used. If the
// list had to be created, the result created is true and the caller must fill the list.
func (s *shardHeads) getOrCreateHead(tenant series.Tenant) (h *head, created bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h = s.findLocked(tenant)
	if h == nil {
		h = &head{tenant: tenant, filled: make(chan struct{})}
		created = true
	}
	s.dropLocked(h)
	if len(s.heads) == maxHeads {
		s.dropLocked(s.heads[0])
	}
	s.heads = append(s.heads, h)
	s.followed.Store(true)
	return h, created
}

// keysOf returns a snapshot of the measurement keys in h. It returns nil if h has been evicted from the
// index, because an evicted list is no longer updated and may lack new measurements.
func (s *shardHeads) keysOf(h *head) *NewestKeys {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.heads, h) {
		return nil
	}
	h.trim()
	h.shared = true
	return &NewestKeys{List: h.sorted, Floor: h.floor, shard: s, head: h, edits: h.edits}
}

// fill scans the store and adds the tenant's newest measurement keys to the new list h. The scan needs no
// snapshot of the store, because measurements that are committed meanwhile are added to h anyway. If the scan
// fails, h is removed from the index.
func (x *NewestIndex) fill(ctx context.Context, shard ids.Shard, h *head) error {
	defer close(h.filled)
	s := &x.shards[shard]
	all := history.Everyone{State: x.state, Shard: shard, Tenant: h.tenant}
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

// Prepare indexes the tenant's measurements in the shard in advance, so that no query has to wait for
// the scan. It does nothing if the tenant is already indexed or the shard already has maxHeads tenants.
func (x *NewestIndex) Prepare(ctx context.Context, shard ids.Shard, tenant series.Tenant) (err error) {
	s := &x.shards[shard]
	s.mu.Lock()
	missing := len(s.heads) < maxHeads && s.findLocked(tenant) == nil
	s.mu.Unlock()
	if missing {
		_, err = x.Keys(ctx, shard, tenant)
	}
	return err
}

// Forget removes the keys of deleted measurements from the index. The argument gone lists the keys that the
// caller found to be deleted after taking the snapshot k, and may be reordered. If the tenant's list loses
// most of its keys, the list is dropped and rebuilt when it is next needed.
func (k *NewestKeys) Forget(gone []series.Key) {
	if len(gone) == 0 {
		return
	}
	k.shard.mu.Lock()
	defer k.shard.mu.Unlock()
	if k.head.edits != k.edits { // one of the keys may have been written again since the snapshot
		return
	}
	k.head.remove(gone)
	if k.head.isDrained() {
		k.shard.dropLocked(k.head)
	}
}
