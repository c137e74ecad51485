package quota

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

const (
	// smallPart is the maximum number of records of one kind of data in a shard that are counted while the
	// caller waits. More records are counted in the background. Reading smallPart records takes about 2 ms.
	smallPart = 8192
	// recountDelayAfterPut is the delay, per record, before a tenant's records of one kind in a shard are recounted
	// after a write. Because the delay grows with the number of records, recounting a hundred such sets uses
	// 2 % of a core regardless of their size.
	recountDelayAfterPut = 1250 * time.Microsecond
	// recountDelayAfterDelete is the delay, per record, before a large set of a tenant's records (one kind of data in
	// one shard) is recounted after a deletion.
	recountDelayAfterDelete = 2 * time.Microsecond
	// forgetAfter is how long the Meter keeps a tenant's cached byte counts if nobody asks for them.
	forgetAfter = time.Hour
)

// A Meter counts the bytes that tenants store in this node's replicas. It caches each count until a
// write may have changed it. Its methods may be called concurrently.
type Meter struct {
	state    wire.Reader
	table    records.Table
	counted  countedRows
	changes  [][len(parts)]changeCounter // indexed by shard; the last entry is the system group
	watching atomic.Bool                 // true if counts are cached, so that writes must be tracked
	wake     chan struct{}

	mu      sync.Mutex // guards the following fields and the counts; never held while the store is read
	tenants map[place]*tenantCounts
	queue   []*partCount // large parts that are waiting to be counted
}

// changeCounter counts the write batches that have stored or deleted records of one kind of data in a shard,
// over all tenants.
type changeCounter struct{ writes, deletes atomic.Uint64 }

type place struct {
	shard  ids.Shard
	tenant string
}

type tenantCounts struct {
	parts [len(parts)]partCount
	asked time.Time
}

// partCount is the most recent count of a tenant's bytes in one part (one kind of data) of a shard.
type partCount struct {
	place
	part            records.Part
	bytes, work     int64
	begun           time.Time // when the count began; zero if it was never completed, so that bytes is too low
	writes, deletes uint64    // the values of the changeCounter when the count began
	queued          bool
}

// shardCount reports the bytes that a tenant stores in one shard. Nodes exchange it as JSON.
type shardCount struct {
	Bytes map[string]int64 `json:"bytes,omitempty"` // keyed by kind of data
	// Age is how stale the count may be: writes that are more recent than this may be missing.
	Age time.Duration `json:"age,omitempty"`
	// Partial is true if a large part has not been counted yet, so that Bytes is too low.
	Partial bool `json:"partial,omitempty"`
}

// NewMeter returns a Meter that counts the records in this node's local store.
func NewMeter(state wire.Reader, shards ids.Shards, table records.Table) *Meter {
	return &Meter{
		state: state, table: table, counted: newCountedRows(table), changes: make([][len(parts)]changeCounter, shards+1),
		wake: make(chan struct{}, 1), tenants: map[place]*tenantCounts{},
	}
}

func (m *Meter) changesOf(shard ids.Shard) *[len(parts)]changeCounter {
	return &m.changes[min(int(shard), len(m.changes)-1)]
}

// Wrote records which kinds of data a commit has changed in which shards, so that their sizes are counted
// again. It must be called after every commit to the store, before the commit is acknowledged to anyone.
// While the meter has no cached counts, Wrote costs only one atomic load.
func (m *Meter) Wrote(batches []wire.ShardBatch) {
	if !m.watching.Load() {
		return
	}
	for _, b := range batches {
		if b.Batch == nil {
			continue
		}
		var written, deleted partSet
		_ = b.Batch.Each(func(w wire.Write) error { // the store accepted the batch, so it is well formed
			changed, shrunk := m.counted.partsOfWrite(&w)
			written |= changed
			deleted |= shrunk
			return nil
		})
		for changes := m.changesOf(b.Shard); written != 0; written &= written - 1 {
			i := bits.TrailingZeros32(uint32(written))
			changes[i].writes.Add(1)
			if deleted&(1<<i) != 0 {
				changes[i].deletes.Add(1)
			}
		}
	}
}

// count returns the bytes that a tenant stores in a shard, as the sum of cached counts for each kind of data.
// It updates the outdated counts: small ones immediately, and large ones later in the background. If the
// argument fresh is true, data that has grown is recounted without the usual delay.
func (m *Meter) count(ctx context.Context, at place, fresh bool) (shardCount, error) {
	counts, small := m.plan(at, fresh)
	asked := time.Now()
	for _, c := range small {
		if err := m.read(ctx, c, smallPart); err != nil {
			return shardCount{}, err
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	total := shardCount{Bytes: map[string]int64{}}
	for i := range counts.parts {
		c := &counts.parts[i]
		if c.bytes > 0 {
			total.Bytes[parts[i]] += c.bytes
		}
		switch {
		case !c.exists():
		case c.begun.IsZero():
			total.Partial = true
		case c.writes != m.changesOf(at.shard)[i].writes.Load():
			total.Age = max(total.Age, asked.Sub(c.begun))
		}
	}
	return total, nil
}

// exists reports whether the kind of data that c counts can occur in c's shard. Each kind is stored either in
// the system group (the cluster-wide configuration) or in the device shards, never in both.
func (c *partCount) exists() bool {
	return c.part != 0 && (c.part == records.Definitions) == (c.shard == ids.System)
}

// plan decides which of a tenant's cached byte counts in a shard, one per kind of data, must be updated. It
// queues the large ones for the background. It returns all cached counts, and the small ones that the caller
// must update now.
func (m *Meter) plan(at place, fresh bool) (counts *tenantCounts, small []*partCount) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.watching.Store(true)
	counts = m.tenants[at]
	if counts == nil {
		counts = &tenantCounts{}
		for i := range counts.parts {
			counts.parts[i] = partCount{place: at, part: records.Part(i)}
		}
		m.tenants[at] = counts
	}
	counts.asked = time.Now()
	for i := range counts.parts {
		switch c := &counts.parts[i]; {
		case !c.exists() || !m.isDue(c, fresh):
		case c.work <= smallPart:
			small = append(small, c)
		default:
			m.enqueueLocked(c)
		}
	}
	return counts, small
}

// isDue reports whether the cached byte count c must be updated. That is the case if it has never been
// completed, or if its records have changed and a delay that depends on their number has passed. If the
// argument fresh is true, the delay is skipped unless records were deleted.
func (m *Meter) isDue(c *partCount, fresh bool) bool {
	age := time.Since(c.begun)
	work := time.Duration(c.work)
	switch {
	case c.begun.IsZero():
		return true
	case m.hasShrunk(c):
		return c.work <= smallPart || age >= work*recountDelayAfterDelete
	}
	return c.writes != m.changesOf(c.shard)[c.part].writes.Load() && (fresh || age >= work*recountDelayAfterPut)
}

// hasShrunk reports whether any of the records that c covers may have been deleted since they were last
// counted.
func (m *Meter) hasShrunk(c *partCount) bool {
	return c.deletes != m.changesOf(c.shard)[c.part].deletes.Load()
}

func (m *Meter) enqueueLocked(c *partCount) {
	if c.queued {
		return
	}
	c.queued = true
	m.queue = append(m.queue, c)
	timing.Wake(m.wake)
}

// read counts a tenant's bytes for one kind of data in a shard, and stores the result in c. If that costs
// more than reading maxWork records, it stops and queues c to be counted in the background.
func (m *Meter) read(ctx context.Context, c *partCount, maxWork int64) error {
	changes := &m.changesOf(c.shard)[c.part]
	begun := time.Now()
	deletes := changes.deletes.Load()
	writes := changes.writes.Load()
	r := reader{ctx: ctx, state: m.state, shard: c.shard, maxWork: maxWork}
	count(&r, m.table, c.part, c.tenant)
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case errors.Is(r.err, errLarge):
		c.bytes = max(c.bytes, r.bytes)
		c.work = max(c.work, r.work)
		m.enqueueLocked(c)
	case r.err != nil:
		return fmt.Errorf("cannot count the %s of tenant %q in shard %d: %w", parts[c.part], c.tenant, c.shard, r.err)
	case !begun.Before(c.begun): // otherwise a later count has already stored its result
		c.bytes = r.bytes
		c.work = r.work
		c.begun = begun
		c.writes = writes
		c.deletes = deletes
	}
	return nil
}

// next removes the most urgent count from the background queue and returns it, or returns nil if the queue is
// empty. Counts whose records have been deleted come first, because the tenant may be waiting for free space.
// The returned count stays marked as queued.
func (m *Meter) next() *partCount {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) == 0 {
		return nil
	}
	i := 0
	if oldest := m.queue[0]; !oldest.begun.IsZero() { // a part that has never been counted is not overtaken
		i = max(0, slices.IndexFunc(m.queue, m.hasShrunk))
	}
	c := m.queue[i]
	m.queue = slices.Delete(m.queue, i, i+1)
	return c
}

// run performs the queued counts of large sets of records and drops unused cached counts, until ctx is done.
// The counts are paced like maintenance. It passes errors to the callback failed.
func (m *Meter) run(ctx context.Context, door *owner.Door, failed func(error)) {
	for ctx.Err() == nil {
		m.forgetUnused()
		c := m.next()
		if c == nil {
			timing.SleepOrWake(ctx, forgetAfter/4, m.wake)
			continue
		}
		err := door.RunPaced(ctx, func(ctx context.Context) error {
			err := m.read(ctx, c, math.MaxInt64)
			m.mu.Lock()
			defer m.mu.Unlock()
			c.queued = false
			return err
		})
		if err != nil && ctx.Err() == nil {
			failed(err)
		}
	}
}

func (m *Meter) forgetUnused() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) > 0 {
		return
	}
	now := time.Now()
	maps.DeleteFunc(m.tenants, func(_ place, counts *tenantCounts) bool { return now.Sub(counts.asked) > forgetAfter })
	m.watching.Store(len(m.tenants) > 0)
}
