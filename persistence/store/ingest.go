package store

import (
	"bytes"
	"cmp"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Ingest sorts a large batch, and writes it with a Loader. It is meant for filling a store that no node is using,
// and is neither paced nor limited by the watermarks. A batch with a range deletion is rejected with wire.ErrBatch.
// Concurrent calls must be for different shards.
func (s *Store) Ingest(shard ids.Shard, b *wire.Batch) error {
	writes, err := lastWrites(b)
	if err != nil {
		return err
	}
	l := s.NewLoader(shard, func([]wire.ShardBatch) {})
	defer l.Close()
	for _, w := range writes {
		if err := l.Add(w); err != nil {
			return err
		}
	}
	return l.Flush()
}

// lastWrites returns the last write to each key of a batch, in key order.
func lastWrites(b *wire.Batch) ([]wire.Write, error) {
	writes := make([]wire.Write, 0, b.Len())
	err := b.Each(func(w wire.Write) error {
		switch {
		case !storable(w.Class):
			return ErrClass
		case w.Kind == wire.DeleteRange:
			return wire.ErrBatch
		}
		writes = append(writes, w)
		return nil
	})
	order := func(a, b wire.Write) int { return cmp.Or(cmp.Compare(a.Class, b.Class), bytes.Compare(a.Key, b.Key)) }
	slices.SortStableFunc(writes, order)
	last := writes[:0]
	for i, w := range writes {
		if i+1 == len(writes) || order(w, writes[i+1]) != 0 {
			last = append(last, w)
		}
	}
	return last, err
}
