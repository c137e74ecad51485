package telemetry

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// A list's first stretch in a shard has up to firstKeys keys. Each further stretch is longer by the factor
	// growth, until the stretches of all shards together have maxListKeys keys.
	firstKeys   = 4096
	growth      = 4
	maxListKeys = 1 << 20
	// firstPageSpare is the number of keys beyond a list's first page that a stretch for this page has.
	firstPageSpare = 256
	// A shard keeps at most maxStretches stretches, with as many keys as maxLongLists lists can have.
	maxStretches = 32
	maxLongLists = 4
	// maxIdle is the time after which the shard's next commit discards an unused stretch.
	maxIdle = 2 * time.Minute
)

// ReadAheadIndex holds the stretches of a node. Its methods may be called concurrently.
type ReadAheadIndex struct {
	shards  []shard
	maxKeys int // of one stretch
}

type shard struct {
	followed atomic.Bool // the shard may have stretches

	mu        sync.Mutex // guards stretches and their contents; never held while the store is read
	stretches []*stretch // the most recently used one is last
}

// NewReadAheadIndex returns an empty ReadAheadIndex. The caller must pass every commit to its Wrote method.
func NewReadAheadIndex(shards ids.Shards) *ReadAheadIndex {
	return &ReadAheadIndex{shards: make([]shard, shards), maxKeys: max(firstKeys, maxListKeys/int(shards))}
}

// Wrote adds the measurements of a commit. It must be called before the commit is acknowledged to anyone.
func (x *ReadAheadIndex) Wrote(batches []wire.ShardBatch) {
	for _, b := range batches {
		if int(b.Shard) < len(x.shards) && b.Batch != nil && x.shards[b.Shard].followed.Load() {
			x.shards[b.Shard].addBatch(b.Batch)
		}
	}
}

func (s *shard) addBatch(b *wire.Batch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	idleSince := time.Now().Add(-maxIdle)
	s.stretches = slices.DeleteFunc(s.stretches, func(r *stretch) bool { return r.filled && r.used.Before(idleSince) })
	s.followed.Store(len(s.stretches) > 0)
	_ = b.Each(func(w wire.Write) error { // the batch was written, so it is well formed
		if w.Kind == wire.Put && (w.Class == wire.ClassMeasurement || w.Class == wire.ClassChunk) {
			// If the record is damaged, the next scan reports that.
			s.stretches = slices.DeleteFunc(s.stretches, func(r *stretch) bool { return r.addRecord(&w) != nil })
		}
		return nil
	})
}

// ReadAheadScan passes the keys of a query's stored measurements to add, in any order. It must see all commits from before
// it was called. It may skip the times that come after the result of add in the list's order.
type ReadAheadScan func(add func(series.Key) (lastTime int64)) error

// ReadAheadKeys is the answer to a ReadAheadQuery.
type ReadAheadKeys struct {
	// List has the keys of all measurements between ReadAheadQuery.After and End that were committed before the query,
	// in the list's order. Callers must not modify it.
	List []series.Key
	// End is ReadAheadQuery.Before, or an earlier position if List has at least ReadAheadQuery.Need keys.
	End series.Key

	shard   *shard
	stretch *stretch
}

// Next returns the keys that follow q.After in a shard. It calls scan unless a stretch has enough of them.
func (x *ReadAheadIndex) Next(in ids.Shard, q ReadAheadQuery, scan ReadAheadScan) (*ReadAheadKeys, error) {
	s := &x.shards[in]
	keys, r := s.findOrCreate(q, x.maxKeys)
	if keys != nil {
		return keys, nil
	}
	err := scan(func(k series.Key) int64 {
		s.mu.Lock()
		defer s.mu.Unlock()
		r.add(k)
		return r.Before.Time
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.dropLocked(r)
		return nil, err
	}
	r.filled = true
	r.used = time.Now()
	return s.keysLocked(r, q), nil // if r has been evicted meanwhile, it lacks only commits from after the query
}

// findOrCreate returns either the keys for q, or a new stretch that the caller must fill.
func (s *shard) findOrCreate(q ReadAheadQuery, maxKeys int) (*ReadAheadKeys, *stretch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var exhausted *stretch
	for _, r := range s.stretches {
		if !r.filled || r.ReadAheadList != q.ReadAheadList || q.Compare(q.After, r.After) < 0 || q.Compare(q.After, r.Before) >= 0 {
			continue
		}
		if keys := s.keysLocked(r, q); len(keys.List) >= q.Need || keys.End == q.Before {
			s.dropLocked(r)
			s.stretches = append(s.stretches, r)
			r.used = time.Now()
			return keys, nil
		}
		exhausted = r
	}
	r := &stretch{ReadAheadQuery: q, capacity: max(firstKeys, q.Need)}
	if q.IsFirstPage {
		r.capacity = q.Need + firstPageSpare
	}
	if exhausted != nil {
		r.capacity = max(r.capacity, min(growth*len(exhausted.sorted), maxKeys))
		s.dropLocked(exhausted)
	}
	s.makeRoomLocked(maxLongLists*maxKeys - r.capacity)
	s.stretches = append(s.stretches, r)
	s.followed.Store(true)
	return nil, r
}

// makeRoomLocked evicts the least recently used stretches, until there is room for another stretch and the
// remaining ones can hold at most the given number of keys.
func (s *shard) makeRoomLocked(keys int) {
	for i, r := range slices.Backward(s.stretches) {
		keys -= r.capacity
		if keys < 0 || len(s.stretches)-i == maxStretches {
			s.stretches = slices.Delete(s.stretches, 0, i+1)
			return
		}
	}
}

func (s *shard) keysLocked(r *stretch, q ReadAheadQuery) *ReadAheadKeys {
	list, end := r.between(q.After, q.Before)
	return &ReadAheadKeys{List: list, End: end, shard: s, stretch: r}
}

func (s *shard) dropLocked(r *stretch) {
	s.stretches = slices.DeleteFunc(s.stretches, func(other *stretch) bool { return other == r })
}

// Discard drops the stretch from which the keys came. Call it when most of them have turned out to be useless.
func (k *ReadAheadKeys) Discard() {
	k.shard.mu.Lock()
	defer k.shard.mu.Unlock()
	k.shard.dropLocked(k.stretch)
}
