package telemetry

import (
	"container/heap"
	"context"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
)

const (
	// exportBytes is the memory that the running exports of a node share for the blocks of all shards.
	exportBytes = 32 << 20
	// Beginning with minBlockBytes, a shard's blocks grow by the factor growth, up to their share of exportBytes and
	// to maxBlockBytes. Large blocks are cheaper, because each visits all devices.
	minBlockBytes = 32 << 10
	maxBlockBytes = 1 << 20
	// measurementsPerStep is the number of measurements after which an export gives way to devices.
	measurementsPerStep = 512
)

// EachMeasurement calls visit for each measurement that matches the filter, in the order of [Service.Measurements]. It
// holds one block of each shard at a time, and gives way to devices. It implements api.Telemetry.
func (s *Service) EachMeasurement(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error {
	return s.eachInBlocks(ctx, f, shardHeap{revert: f.Revert}, visit)
}

// eachInBlocks is EachMeasurement by means of blocks, in the order that the empty heap defines.
func (s *Service) eachInBlocks(ctx context.Context, f api.MeasurementFilter, order shardHeap, visit func(*api.StoredMeasurement) error) error {
	f, err := s.simplifySelection(f)
	if err != nil {
		return err
	}
	return s.Options.Door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) error {
		shards := listing.ShardRange(0, ids.Shard(s.Env.Shards))
		if f.HasSource {
			err := s.checkSource(f.Source)
			if err != nil {
				return err
			}
			shards = []ids.Shard{s.Env.Shards.OfObject(f.Source)}
		}
		s.exportedShards.Add(int64(len(shards)))
		defer s.exportedShards.Add(-int64(len(shards)))
		return s.mergeShards(ctx, findArgsOf(f), shards, order, visit)
	})
}

// mergeShards visits the measurements of several shards in the order of the heap open, which must be empty.
func (s *Service) mergeShards(ctx context.Context, a findArgs, shards []ids.Shard, open shardHeap, visit func(*api.StoredMeasurement) error) error {
	for len(shards) > 0 {
		together := len(shards)
		if s.Options.Door.Pacer.AreDevicesActive() { // concurrent reads would occupy all processors, and pause only rarely
			together = 1
		}
		err := s.openShards(ctx, a, shards[:together], &open)
		if err != nil {
			return err
		}
		shards = shards[together:]
	}
	for count := 1; open.Len() > 0; count++ {
		first := open.readers[0]
		err := visit(&first.current)
		if err == nil && count%measurementsPerStep == 0 {
			err = owner.Pause(ctx)
		}
		if err != nil {
			return err
		}
		found, err := s.advance(ctx, first)
		switch {
		case err != nil:
			return err
		case found:
			open.notePeriod(first)
			heap.Fix(&open, 0)
		default:
			heap.Pop(&open)
		}
	}
	return nil
}

// openShards reads the first blocks of some shards concurrently, and adds the readers of those that have any
// measurements to the heap.
func (s *Service) openShards(ctx context.Context, a findArgs, shards []ids.Shard, open *shardHeap) error {
	return listing.AskAllInOrder(s.State, shards, func(shard ids.Shard) (*shardReader, error) {
		a, isNeeded := a.in(s.Env.Shards, shard)
		if !isNeeded {
			return new(shardReader), nil
		}
		r := &shardReader{rest: &blockArgs{findArgs: a, Bytes: minBlockBytes}}
		return r, s.loadBlock(ctx, r)
	}, func(r *shardReader) (more bool, err error) {
		found, err := s.advance(ctx, r)
		if err != nil {
			return false, err
		}
		if found {
			open.notePeriod(r)
			heap.Push(open, r)
		}
		return true, owner.Pause(ctx)
	})
}

// shardReader is the position of an export in one shard.
type shardReader struct {
	blockReader
	rest   *blockArgs // selects what follows the block; nil at the end
	period int64      // the start of the current measurement's period, if the heap has periods
}

// grow chooses the size of the next block, which may have up to share bytes, and adapts the estimated span.
func (a *blockArgs) grow(share int) {
	bytes := max(minBlockBytes, min(growth*a.Bytes, share, maxBlockBytes))
	a.Span = min(a.Span, maxSpan) * int64(bytes) / int64(max(a.Bytes, 1))
	a.Bytes = bytes
}

// advance moves r to the next measurement of its shard, and reports whether there is one.
func (s *Service) advance(ctx context.Context, r *shardReader) (found bool, err error) {
	for r.isAtEnd() {
		if r.rest == nil {
			return false, nil
		}
		err = s.loadBlock(ctx, r)
		if err == nil {
			err = owner.Pause(ctx)
		}
		if err != nil {
			return false, err
		}
	}
	return true, r.next()
}

// loadBlock gives r the next block of its shard. It may run concurrently for different shards.
func (s *Service) loadBlock(ctx context.Context, r *shardReader) error {
	r.rest.grow(exportBytes / int(s.exportedShards.Load()))
	b, err := readBlock.Call(ctx, s, *r.rest)
	if err != nil {
		return err
	}
	r.rest = b.Rest
	r.blockReader, err = newBlockReader(b)
	return err
}

// shardHeap is a heap.Interface whose top is the reader with the first measurement in list order.
type shardHeap struct {
	readers []*shardReader
	revert  bool
	// periods, if set, changes the order: within each period, the measurements of one shard follow those of another.
	periods *periodFinder
}

// notePeriod must be called whenever r has advanced.
func (h *shardHeap) notePeriod(r *shardReader) {
	if h.periods != nil {
		r.period = h.periods.startOf(r.current.Time)
	}
}

func (h *shardHeap) Len() int      { return len(h.readers) }
func (h *shardHeap) Swap(i, j int) { h.readers[i], h.readers[j] = h.readers[j], h.readers[i] }
func (h *shardHeap) Push(r any)    { h.readers = append(h.readers, r.(*shardReader)) }

func (h *shardHeap) Less(i, j int) bool {
	a, b := h.readers[i], h.readers[j]
	if h.periods != nil { // shards are ranges of IDs, so any device stands for its shard
		return a.period < b.period || a.period == b.period && a.current.Device < b.current.Device
	}
	return compareKeys(a.current.Key, b.current.Key, h.revert) < 0
}

func (h *shardHeap) Pop() any {
	last := h.readers[len(h.readers)-1]
	h.readers = h.readers[:len(h.readers)-1]
	return last
}
