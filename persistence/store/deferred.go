package store

import (
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Writes without a sync wait in memory, and enter Pebble in one large sorted batch for each shard. That is several
// times cheaper than inserting a few keys in each turn of the Raft engine (docs/decisions/deferred-writes.md).
//
// No caller can tell that a write is waiting. Whatever reads records first calls Store.current or Store.snapshot, and
// whatever writes them first releases the writes that it must follow. A shard's waiting writes are always released
// together, so a crash keeps or loses the applied index and the trimming of the log with the changes that precede them.

const (
	// maxDeferredBytes limits the waiting writes of all shards together. They also stay below a quarter of a memtable.
	maxDeferredBytes = 6 << 20
	// maxDeferredOfShard limits those of one shard, because the commit that reaches the limit has to wait for them.
	maxDeferredOfShard = 192 << 10
	// maxDeferredTime limits how long a write waits.
	maxDeferredTime = 3 * time.Second
)

// deferred holds the waiting writes of one shard.
type deferred struct {
	shard    ids.Shard
	maxBytes int
	maxTime  time.Duration

	mu    sync.Mutex // guards batch and timer, and is held until Pebble has the released writes
	batch wire.Batch
	timer *time.Timer // runs while batch has writes

	keys keyFilter // of batch; it has its own lock, so that reads of other keys never wait for Pebble
	memo memo
}

// newDeferred returns an element for each shard. The system group has none, because all nodes read it constantly.
func newDeferred(shards ids.Shards, memTableBytes int64, shared *memos) []deferred {
	all := make([]deferred, shards)
	share := min(int(min(memTableBytes/4, maxDeferredBytes))/len(all), maxDeferredOfShard)
	for i := range all {
		// Shards fill at the same rate. Different limits keep them from being released at the same moment.
		const steps = 96
		step := steps - i%32
		d := &all[i]
		d.shard = ids.Shard(i)
		d.maxBytes = share * step / steps
		d.maxTime = maxDeferredTime * time.Duration(step) / steps
		d.keys.capacity = d.maxBytes
		d.memo.all = shared
	}
	return all
}

// deferredOf returns nil for a shard whose writes never wait.
func (s *Store) deferredOf(shard ids.Shard) *deferred {
	if int(shard) >= len(s.deferred) {
		return nil
	}
	return &s.deferred[shard]
}

// writeLater adds a valid batch to the waiting writes of its shard, or writes both if the limit is reached.
func (s *Store) writeLater(sb wire.ShardBatch) error {
	d := s.deferredOf(sb.Shard)
	if d == nil {
		return s.write([]wire.ShardBatch{sb}, pebble.NoSync)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.memo.follow(sb.Batch, func() error { return s.deferLocked(d, sb) })
}

func (s *Store) deferLocked(d *deferred, sb wire.ShardBatch) error {
	// On a full disk nothing waits, because a reader that releases writes could have to wait for room.
	if len(d.batch.Bytes())+len(sb.Batch.Bytes()) >= d.maxBytes || s.space.refuses() {
		return s.releaseLocked(d, sb.Batch)
	}
	if d.timer == nil {
		d.timer = time.AfterFunc(d.maxTime, func() { s.releaseOld(d) })
	} else if d.batch.Len() == 0 {
		d.timer.Reset(d.maxTime)
	}
	d.batch.Append(sb.Batch)
	d.keys.add(sb.Batch)
	return nil
}

// releaseLocked passes the waiting writes to Pebble, followed by those of next, which may be nil.
func (s *Store) releaseLocked(d *deferred, next *wire.Batch) error {
	if d.batch.Len() == 0 && next == nil {
		return nil
	}
	err := s.write([]wire.ShardBatch{{Shard: d.shard, Batch: &d.batch}, {Shard: d.shard, Batch: next}}, pebble.NoSync)
	if err == nil && d.batch.Len() > 0 {
		d.batch.Reset()
		d.keys.clear()
		d.timer.Stop()
	}
	return err
}

func (s *Store) release(d *deferred) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return s.releaseLocked(d, nil)
}

// releaseOld releases the writes of a shard that has not reached its limit in time.
func (s *Store) releaseOld(d *deferred) {
	err := s.gate.enter()
	if err != nil {
		return // Close releases them
	}
	defer s.gate.leave()
	_ = s.release(d) // after an error, the writes keep waiting, and the next reader or writer gets the error
}

func (s *Store) releaseAll() error {
	for i := range s.deferred {
		err := s.release(&s.deferred[i])
		if err != nil {
			return err
		}
	}
	return nil
}

// releaseRange releases the waiting writes of a shard if any of them may change a key of the range.
func (s *Store) releaseRange(shard ids.Shard, r keyRange) error {
	d := s.deferredOf(shard)
	if d == nil || !d.keys.mayOverlap(r) {
		return nil
	}
	return s.release(d)
}

// releaseForAppend reports whether the batches of a synced write only append to Raft logs. New log entries depend on no
// waiting write, and follow each few of them, so it releases only the writes to the same keys.
func (s *Store) releaseForAppend(batches []wire.ShardBatch) (onlyAppends bool, err error) {
	onlyAppends = true
	for _, sb := range batches {
		if sb.Batch == nil {
			continue
		}
		err := sb.Batch.Each(func(w wire.Write) error {
			onlyAppends = onlyAppends && w.Class == wire.ClassLog && w.Kind == wire.Put
			if !onlyAppends {
				return nil
			}
			return s.releaseRange(sb.Shard, rangeOfKey(w.Class, w.Key))
		})
		if err != nil || !onlyAppends {
			return false, err
		}
	}
	return true, nil
}

// current returns a view in which the range has all writes that have returned.
func (s *Store) current(shard ids.Shard, r keyRange) (view, error) {
	err := s.releaseRange(shard, r)
	return s.viewOf(s.db), err
}

// snapshot returns a snapshot with all writes that have returned. No shard accepts a write between its release and the
// snapshot, which could otherwise have a later write to one shard without an earlier write to another.
func (s *Store) snapshot() (*pebble.Snapshot, error) {
	for i := range s.deferred {
		d := &s.deferred[i]
		d.mu.Lock()
		defer d.mu.Unlock()
		err := s.releaseLocked(d, nil)
		if err != nil {
			return nil, err
		}
	}
	return s.db.NewSnapshot(), nil
}
