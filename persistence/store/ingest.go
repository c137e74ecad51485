package store

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ingestedTableBytes is the size at which Ingest begins another table. Compactions write tables of this size into
// the lowest level of a store of some gigabytes.
const ingestedTableBytes = 16 << 20

// Ingest has the effect of Apply, but writes a large batch directly into sorted tables. It is meant for filling a
// store that no node is using, and is neither paced nor limited by the watermarks. A batch with a range deletion is
// rejected with wire.ErrBatch. Concurrent calls must be for different shards.
func (s *Store) Ingest(shard ids.Shard, b *wire.Batch) (err error) {
	if err := s.gate.enter(); err != nil {
		return err
	}
	defer s.gate.leave()
	if !s.shards.Has(shard) {
		return ErrShard
	}
	writes, err := lastWrites(b)
	var paths []string
	for len(writes) > 0 && err == nil {
		path := s.options.FS.PathJoin(s.options.Dir, fmt.Sprintf("ingest-%d-%d", shard, len(paths)))
		paths = append(paths, path)
		writes, err = s.writeTable(path, shard, writes)
	}
	if err == nil && len(paths) > 0 {
		err = s.db.Ingest(context.Background(), paths)
	}
	if err != nil {
		for _, path := range paths {
			_ = s.options.FS.Remove(path) // the last one may not exist
		}
		return fmt.Errorf("cannot ingest a batch of shard %d: %w", shard, err)
	}
	return nil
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

// writeTable writes the first of the sorted writes into a table of one class, and returns the others.
func (s *Store) writeTable(path string, shard ids.Shard, writes []wire.Write) (rest []wire.Write, err error) {
	file, err := s.options.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	p := s.options.pebble(s.options.FS, nil, nil)
	p.EnsureDefaults()
	table := sstable.NewWriter(objstorageprovider.NewFileWritable(file), p.MakeWriterOptions(len(p.Levels)-1, s.db.TableFormat()))
	var key []byte
	for rest = writes; err == nil && len(rest) > 0; rest = rest[1:] {
		w := rest[0]
		if w.Class != writes[0].Class || table.Raw().EstimatedSize() >= ingestedTableBytes {
			break
		}
		if key = appendKey(key[:0], shard, w.Class, w.Key); w.Kind == wire.Put {
			err = table.Set(key, w.Value)
		} else {
			err = table.Delete(key)
		}
	}
	return rest, errors.Join(err, table.Close())
}
