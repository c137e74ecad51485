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

// maxHeads is the maximum number of heads in one shard, which is enough for 64 tenants. Beyond that, the least
// recently used head is evicted.
const maxHeads = 128

// HeadIndex tracks the keys of the oldest and the newest measurements for each tenant in each shard of a node, and the
// shapes of each shard's measurements. Its methods may be called concurrently.
type HeadIndex struct {
	state  wire.Reader
	shards []shardHeads
}

// shardHeads is the part of a HeadIndex for one shard.
type shardHeads struct {
	followed atomic.Bool // set once anything is indexed, so that commits must be tracked
	shapes   shapeSet

	mu    sync.Mutex // guards heads and their contents; never held while the store is read
	heads []*head    // the most recently used head is last
}

// NewHeadIndex returns an empty HeadIndex over state. The caller must pass every commit to that state to the index's
// Wrote method.
func NewHeadIndex(state wire.Reader, shards ids.Shards) *HeadIndex {
	return &HeadIndex{state: state, shards: make([]shardHeads, shards)}
}

// Wrote adds the measurements and shapes in a commit to the index. It must be called before the commit
// is acknowledged to anyone.
func (x *HeadIndex) Wrote(batches []wire.ShardBatch) {
	for _, b := range batches {
		if int(b.Shard) < len(x.shards) && b.Batch != nil && x.shards[b.Shard].followed.Load() {
			x.shards[b.Shard].note(b.Batch)
		}
	}
}

func (s *shardHeads) note(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // the batch was written, so it is well formed
		switch {
		case w.Kind != wire.Put:
		case w.Class == wire.ClassMeasurement || w.Class == wire.ClassChunk:
			s.notePut(&w)
		case w.Class == wire.ClassShape:
			s.shapes.add(w.Key, w.Value)
		}
		return nil
	})
}

func (s *shardHeads) notePut(w *wire.Write) {
	key, tenant, err := series.ParseKey(w.Key)
	if err != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, reverse := range [...]bool{false, true} {
		h := s.findLocked(HeadOf{tenant, reverse})
		if h == nil {
			continue
		}
		err = h.addRecord(key, w)
		if err != nil {
			s.dropLocked(h) // the next scan reports the damaged chunk
		}
	}
}

func (s *shardHeads) findLocked(of HeadOf) *head {
	for _, h := range slices.Backward(s.heads) {
		if h.HeadOf == of {
			return h
		}
	}
	return nil
}

func (s *shardHeads) dropLocked(h *head) {
	s.heads = slices.DeleteFunc(s.heads, func(other *head) bool { return other == h })
}

// HeadSnapshot is a snapshot of the keys of one head.
type HeadSnapshot struct {
	// List holds the keys in list order. Callers must not modify it.
	List []series.Key
	// End marks the end of List: the measurement with this key and those after it may be missing
	// from List. If End is the zero Key, no measurement is missing.
	End series.Key

	shard *shardHeads
	head  *head
	edits int // the value of head.edits when the snapshot was taken
}

// Keys returns the keys of a head in the shard. If that head does not exist
// yet, Keys first scans the store.
func (x *HeadIndex) Keys(ctx context.Context, shard ids.Shard, of HeadOf) (*HeadSnapshot, error) {
	s := &x.shards[shard]
	for {
		h, created := s.getOrCreateHead(of)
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

// getOrCreateHead returns a head, and marks it as most recently used. If the head had to be created, the result created
// is true and the caller must fill the head.
func (s *shardHeads) getOrCreateHead(of HeadOf) (h *head, created bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	h = s.findLocked(of)
	if h == nil {
		h = &head{HeadOf: of, filled: make(chan struct{})}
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
func (s *shardHeads) keysOf(h *head) *HeadSnapshot {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Contains(s.heads, h) {
		return nil
	}
	h.trim()
	h.shared = true
	return &HeadSnapshot{List: h.sorted, End: h.end, shard: s, head: h, edits: h.edits}
}

// fill scans the store and adds the first measurement keys to the new head h. The scan needs no
// snapshot of the store, because measurements that are committed meanwhile are added to h anyway. If the scan
// fails, h is removed from the index.
func (x *HeadIndex) fill(ctx context.Context, shard ids.Shard, h *head) error {
	defer close(h.filled)
	s := &x.shards[shard]
	all := history.Everyone{State: x.state, Shard: shard, Tenant: h.Tenant}
	w := history.Window{To: series.MaxTime + 1, Reverse: h.Reverse}
	err := all.Outlines(&w, func(device ids.Object, p *series.Point) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		h.add(series.Key{Device: device, Time: p.Time, N: p.N})
		w = h.window()
		return ctx.Err() == nil
	})
	if err = cmp.Or(err, ctx.Err()); err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.dropLocked(h)
	}
	return err
}

// Prepare fills a head in advance, so that no query has to wait for the scan. It does nothing if the head exists or
// the shard already has maxHeads heads.
func (x *HeadIndex) Prepare(ctx context.Context, shard ids.Shard, of HeadOf) (err error) {
	s := &x.shards[shard]
	s.mu.Lock()
	missing := len(s.heads) < maxHeads && s.findLocked(of) == nil
	s.mu.Unlock()
	if missing {
		_, err = x.Keys(ctx, shard, of)
	}
	return err
}

// Forget removes the keys of deleted measurements from the index. The argument gone lists the keys that the
// caller found to be deleted after taking the snapshot k, and may be reordered. If the tenant's list loses
// most of its keys, the list is dropped and rebuilt when it is next needed.
func (k *HeadSnapshot) Forget(gone []series.Key) {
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
