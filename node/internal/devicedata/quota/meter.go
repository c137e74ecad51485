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

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/timing"
)

const (
	// smallPart is the work, in records, up to which a part is read while the caller waits:
	// about 2 ms.
	smallPart = 8192
	// A part that has grown is read again after restAfterPut for each of its records. With a
	// hundred such parts a tenant takes 2 % of a core, however large it is.
	restAfterPut = 1250 * time.Microsecond
	// A large part from which something was deleted rests restAfterDelete for each record.
	restAfterDelete = 2 * time.Microsecond
	// After a large part the meter pauses pauseFactor times as long as it has read.
	pauseFactor = 3
	// forgetAfter is how long the meter keeps counts that nobody asks for.
	forgetAfter = time.Hour
)

// A Meter counts the bytes of tenants in the replicas of this node. It keeps each count until
// a write can have changed it. Its methods may be called concurrently.
type Meter struct {
	state    endpoint.State
	changes  [][len(parts)]changeCounter // by shard; the last is the system group
	watching atomic.Bool                 // there are counts, so writes must be noted
	wake     chan struct{}

	mu      sync.Mutex // guards what follows and the counts; nothing is read under it
	tenants map[place]*tenantCounts
	queue   []*partCount // large parts that wait to be read
}

// changeCounter counts the batches that wrote to a part of a shard, for any tenant.
type changeCounter struct{ writes, deletes atomic.Uint64 }

type place struct {
	shard  ids.Shard
	tenant string
}

type tenantCounts struct {
	parts [len(parts)]partCount
	asked time.Time
}

// partCount is the last count of a part.
type partCount struct {
	place
	part            int
	bytes, work     int64
	begun           time.Time // zero: it was never read to its end, and bytes is too low
	writes, deletes uint64    // the changeCounter at begun
	queued          bool
}

// shardCount is what a tenant has in a shard. It travels between nodes.
type shardCount struct {
	Bytes map[string]int64 `json:"bytes,omitempty"` // by kind
	// Age says that writes of the last so many nanoseconds may be missing.
	Age time.Duration `json:"age,omitempty"`
	// Partial says that a large part has not been counted yet.
	Partial bool `json:"partial,omitempty"`
}

// NewMeter makes a meter of the local store.
func NewMeter(state endpoint.State, shards ids.Shards) *Meter {
	return &Meter{
		state: state, changes: make([][len(parts)]changeCounter, shards+1),
		wake: make(chan struct{}, 1), tenants: map[place]*tenantCounts{},
	}
}

func (m *Meter) changesOf(shard ids.Shard) *[len(parts)]changeCounter {
	return &m.changes[min(int(shard), len(m.changes)-1)]
}

// Wrote notes which parts a commit has changed. It must be called after each commit to the
// store, before anybody is told of it. While nothing is counted it costs one atomic load.
func (m *Meter) Wrote(batches []wire.ShardBatch) {
	if !m.watching.Load() {
		return
	}
	for _, b := range batches {
		if b.Batch == nil {
			continue
		}
		var written, deleted partSet
		_ = b.Batch.Each(func(w wire.Write) error { // the store took it, so it is well formed
			set := partsOfWrite(&w)
			if written |= set; w.Kind != wire.Put && !isRoutine(w.Class) {
				deleted |= set
			}
			return nil
		})
		for changes := m.changesOf(b.Shard); written != 0; written &= written - 1 {
			i := bits.TrailingZeros16(uint16(written))
			changes[i].writes.Add(1)
			if deleted&(1<<i) != 0 {
				changes[i].deletes.Add(1)
			}
		}
	}
}

// count returns what a tenant has in a shard. It reads the small parts that are due, and queues
// the large ones. With fresh, every part that has changed is due.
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
			total.Bytes[parts[i].kind] += c.bytes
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

// exists reports whether the shard can have records of the part.
func (c *partCount) exists() bool { return parts[c.part].system == (c.shard == ids.System) }

// plan returns the counts of a place, and the small parts among them that are due. It queues
// the large ones that are due.
func (m *Meter) plan(at place, fresh bool) (counts *tenantCounts, small []*partCount) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.watching.Store(true)
	if counts = m.tenants[at]; counts == nil {
		counts = &tenantCounts{}
		for i := range counts.parts {
			counts.parts[i] = partCount{place: at, part: i}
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

func (m *Meter) isDue(c *partCount, fresh bool) bool {
	age, work := time.Since(c.begun), time.Duration(c.work)
	switch {
	case c.begun.IsZero():
		return true
	case m.hasShrunk(c):
		return c.work <= smallPart || age >= work*restAfterDelete
	}
	return c.writes != m.changesOf(c.shard)[c.part].writes.Load() && (fresh || age >= work*restAfterPut)
}

// hasShrunk reports whether something was deleted from a part since its count.
func (m *Meter) hasShrunk(c *partCount) bool {
	return c.deletes != m.changesOf(c.shard)[c.part].deletes.Load()
}

func (m *Meter) enqueueLocked(c *partCount) {
	if c.queued {
		return
	}
	c.queued, m.queue = true, append(m.queue, c)
	timing.Wake(m.wake)
}

// read counts a part. If that takes more than maxWork, it queues the part.
func (m *Meter) read(ctx context.Context, c *partCount, maxWork int64) error {
	changes := &m.changesOf(c.shard)[c.part]
	begun, deletes, writes := time.Now(), changes.deletes.Load(), changes.writes.Load()
	r := reader{ctx: ctx, state: m.state, shard: c.shard, maxWork: maxWork}
	parts[c.part].count(&r, c.tenant, parts[c.part].classes)
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case errors.Is(r.err, errLarge):
		c.bytes, c.work = max(c.bytes, r.bytes), max(c.work, r.work)
		m.enqueueLocked(c)
	case r.err != nil:
		return fmt.Errorf("quota: counting the %s of tenant %q in shard %d: %w", parts[c.part].kind, c.tenant, c.shard, r.err)
	case !begun.Before(c.begun): // else a later read has overtaken this one
		c.bytes, c.work, c.begun, c.writes, c.deletes = r.bytes, r.work, begun, writes, deletes
	}
	return nil
}

// next returns the queued part that is most urgent, or nil: one that has shrunk, because its
// tenant may wait for the room. It stays marked as queued.
func (m *Meter) next() *partCount {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) == 0 {
		return nil
	}
	i := 0
	if oldest := m.queue[0]; !oldest.begun.IsZero() { // first counts do not wait
		i = max(0, slices.IndexFunc(m.queue, m.hasShrunk))
	}
	c := m.queue[i]
	m.queue = slices.Delete(m.queue, i, i+1)
	return c
}

// run reads large parts, and forgets unused counts, until ctx ends.
func (m *Meter) run(ctx context.Context, failed func(error)) {
	for ctx.Err() == nil {
		m.forgetUnused()
		c := m.next()
		if c == nil {
			timing.SleepOrWake(ctx, forgetAfter/4, m.wake)
			continue
		}
		begun := time.Now()
		if err := m.read(ctx, c, math.MaxInt64); err != nil && ctx.Err() == nil {
			failed(err)
		}
		m.mu.Lock()
		c.queued = false
		m.mu.Unlock()
		timing.Sleep(ctx, pauseFactor*time.Since(begun))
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
