package telemetry

import (
	"container/heap"
	"context"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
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
	return s.Options.Door.Pacer.Run(ctx, owner.ExportWork, func(ctx context.Context) error {
		if s.Env.FormatLevel() < format.Eighth { // other nodes may not know readBlock
			return s.eachInPages(ctx, f, visit)
		}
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
		return s.mergeShards(ctx, findArgsOf(f), shards, visit)
	})
}

// eachInPages is EachMeasurement by means of the pages of a list.
func (s *Service) eachInPages(ctx context.Context, f api.MeasurementFilter, visit func(*api.StoredMeasurement) error) error {
	page := api.Page{Size: platform.MaxPageSize, MaxBytes: exportBytes}
	for {
		list, err := s.storedMeasurements(ctx, f, page)
		for i := 0; i < len(list.Items) && err == nil; i++ {
			err = visit(&list.Items[i])
		}
		if err == nil {
			err = owner.Pause(ctx)
		}
		if err != nil || list.Cursor == "" {
			return err
		}
		page.Cursor = list.Cursor
	}
}

// mergeShards visits the measurements of several shards in list order.
func (s *Service) mergeShards(ctx context.Context, a findArgs, shards []ids.Shard, visit func(*api.StoredMeasurement) error) error {
	open := shardHeap{revert: a.Revert}
	err := listing.AskAllInOrder(s.State, shards, func(shard ids.Shard) (*shardReader, error) {
		r := &shardReader{rest: &blockArgs{findArgs: a, Bytes: minBlockBytes}}
		r.rest.In = shard
		return r, s.loadBlock(ctx, r)
	}, func(r *shardReader) (more bool, err error) {
		found, err := s.advance(ctx, r)
		if err != nil {
			return false, err
		}
		if found {
			heap.Push(&open, r)
		}
		return true, owner.Pause(ctx)
	})
	if err != nil {
		return err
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
			heap.Fix(&open, 0)
		default:
			heap.Pop(&open)
		}
	}
	return nil
}

// shardReader is the position of an export in one shard.
type shardReader struct {
	blockReader
	rest *blockArgs // selects what follows the block; nil at the end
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
}

func (h *shardHeap) Len() int      { return len(h.readers) }
func (h *shardHeap) Swap(i, j int) { h.readers[i], h.readers[j] = h.readers[j], h.readers[i] }
func (h *shardHeap) Push(r any)    { h.readers = append(h.readers, r.(*shardReader)) }

func (h *shardHeap) Less(i, j int) bool {
	return compareKeys(h.readers[i].current.Key, h.readers[j].current.Key, h.revert) < 0
}

func (h *shardHeap) Pop() any {
	last := h.readers[len(h.readers)-1]
	h.readers = h.readers[:len(h.readers)-1]
	return last
}
