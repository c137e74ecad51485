package store

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Errors of the store. Together with any of these nothing was applied.
var (
	// ErrFull: the disk is full, or nearly so that what is left is needed to
	// keep what is there. It passes when there is room again.
	ErrFull = errors.New("disk is full")
	// ErrClosed: Close was called.
	ErrClosed = errors.New("the data store has been closed")
	// ErrShard: a shard at or beyond the number of shards.
	ErrShard = errors.New("no such shard")
	// ErrClass: a class whose records cannot be kept.
	ErrClass = errors.New("unknown record class")
)

// Apply writes the batches in order, all or none, and returns when they are on
// the disk (one write to the log, one sync). Every error means that nothing was
// applied: ErrFull, ErrLost, ErrClosed, ErrShard, ErrClass, a malformed batch
// (wire.ErrBatch), or a *FatalError. Where it cannot know it does not return:
// on a disk that fills up during the write it waits for room (see the guard).
// Batches without writes cost nothing. It may be called concurrently; the
// order of concurrent calls is not defined.
func (s *Store) Apply(batches []wire.ShardBatch) error {
	if err := s.gate.enter(); err != nil {
		return err
	}
	defer s.gate.leave()
	if err := s.writable(batches); err != nil {
		return err
	}
	return s.writeSynced(batches)
}

// Commit writes like Apply what must be written even on a disk that is nearly
// full, for it was promised already: it never answers ErrFull, and waits for room
// where there is none.
//
// Without sync, the writes can be read at once, but are not on the disk yet. A crash may lose
// a shard's last batches, but never a part of a batch or one that precedes a surviving batch of
// that shard. They become durable with the next synced write that does more than put records
// of wire.ClassLog.
func (s *Store) Commit(batches []wire.ShardBatch, sync bool) error {
	if err := s.gate.enter(); err != nil {
		return err
	}
	defer s.gate.leave()
	if err := s.broken(); err != nil {
		return &FatalError{err}
	}
	if sync {
		return s.writeSynced(batches)
	}
	return s.writeUnsynced(batches)
}

func (s *Store) writeSynced(batches []wire.ShardBatch) error {
	onlyAppends, err := s.releaseForAppend(batches)
	if err == nil && !onlyAppends {
		defer s.pauseMemos()()
		err = s.releaseAll() // the sync must make them durable
	}
	if err != nil {
		return err
	}
	return s.write(batches, pebble.Sync)
}

func (s *Store) writeUnsynced(batches []wire.ShardBatch) error {
	for _, sb := range batches {
		err := s.checkBatch(sb)
		if err != nil {
			return err
		}
	}
	for _, sb := range batches {
		if sb.Batch == nil || sb.Batch.Len() == 0 {
			continue
		}
		err := s.writeLater(sb)
		if err != nil {
			return err
		}
	}
	return nil
}

// checkBatch returns the error that writing the batch would have, so that a write cannot fail after it has waited.
func (s *Store) checkBatch(sb wire.ShardBatch) (err error) {
	switch {
	case !s.shards.Has(sb.Shard):
		err = ErrShard
	case sb.Batch != nil:
		err = sb.Batch.Each(func(w wire.Write) error {
			if !storable(w.Class) {
				return ErrClass
			}
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("cannot apply a batch of shard %d: %w", sb.Shard, err)
	}
	return nil
}

// Refuses answers what Apply would, were b not to be written for sure: ErrFull, ErrLost, ErrDamaged or
// nil.
func (s *Store) Refuses(shard ids.Shard, b *wire.Batch) error {
	if !s.space.refuses() && s.lost.Load() == nil && !s.isClogged() {
		return nil
	}
	return s.writable([]wire.ShardBatch{{Shard: shard, Batch: b}})
}

func (s *Store) write(batches []wire.ShardBatch, how *pebble.WriteOptions) error {
	b := s.db.NewBatch()
	defer b.Close()
	ranges := 0
	for _, sb := range batches {
		n, err := s.add(b, sb)
		if err != nil {
			return fmt.Errorf("cannot apply a batch of shard %d: %w", sb.Shard, err)
		}
		ranges += n
	}
	if b.Empty() {
		return nil
	}
	s.commits.Add(1)
	s.writes.Add(int64(b.Count()))
	s.ranges.add(ranges)
	if how.Sync && s.stamps.claim() {
		return s.applyStamped(b)
	}
	if err := s.db.Apply(b, how); err != nil {
		return fmt.Errorf("cannot apply %d writes: %w", b.Count(), err)
	}
	return nil
}

// writable answers what refuses the batches. On a disk that is nearly full those
// that only delete pass, and so do essential ones: they are how it gets room again.
func (s *Store) writable(batches []wire.ShardBatch) error {
	if err := s.broken(); err != nil {
		return &FatalError{err}
	}
	if s.lost.Load() != nil {
		return ErrLost
	}
	if s.isClogged() {
		return errClogged
	}
	if s.space.refuses() && (s.space.spent() || !mayUseReserve(batches)) {
		s.refusals.Add(1)
		return ErrFull
	}
	return nil
}

func mayUseReserve(batches []wire.ShardBatch) bool {
	for _, sb := range batches {
		if sb.Batch == nil || sb.Batch.IsEssential() {
			continue
		}
		// A malformed batch is no matter of space: add answers it.
		if err := sb.Batch.Each(func(w wire.Write) error {
			if w.Kind == wire.Put {
				return ErrFull
			}
			return nil
		}); errors.Is(err, ErrFull) {
			return false
		}
	}
	return true
}

// add appends the writes of sb to b, and returns how many of them are range deletions.
func (s *Store) add(b *pebble.Batch, sb wire.ShardBatch) (ranges int, err error) {
	if !s.shards.Has(sb.Shard) {
		return 0, ErrShard
	}
	if sb.Batch == nil {
		return 0, nil
	}
	err = eachSorted(sb.Batch, func(w wire.Write) error {
		if !storable(w.Class) {
			return ErrClass
		}
		if w.Kind == wire.DeleteRange {
			ranges++
		}
		return addWrite(b, sb.Shard, w)
	})
	return ranges, err
}

// addWrite lets Pebble make the room and fills it, which saves a copy.
func addWrite(b *pebble.Batch, shard ids.Shard, w wire.Write) error {
	switch w.Kind {
	case wire.Put:
		op := b.SetDeferred(prefixLen+len(w.Key), len(w.Value))
		putKey(op.Key, shard, w.Class, w.Key)
		copy(op.Value, w.Value)
		return op.Finish()
	case wire.Delete:
		op := b.DeleteDeferred(prefixLen + len(w.Key))
		putKey(op.Key, shard, w.Class, w.Key)
		return op.Finish()
	case wire.DeleteRange:
		from := appendKey(nil, shard, w.Class, w.Key)
		to := appendEnd(nil, shard, w.Class, w.Value)
		if bytes.Compare(from, to) >= 0 {
			return nil
		}
		return b.DeleteRange(from, to, nil)
	}
	return wire.ErrBatch
}
