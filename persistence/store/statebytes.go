package store

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// tableKeyExcess is how many more bytes a record takes in a table's statistics than in a wire.Batch. The table
// counts the key's prefix and an 8-byte trailer, and the batch has a header of about 4 bytes.
const tableKeyExcess = prefixLen + 8 - 4

// StateBytes estimates the uncompressed size of a shard's state, which is what a transfer to another node copies.
// It reads only the statistics of tables. It therefore misses the writes that are still in memory, and includes
// deleted records until they have been compacted.
func (s *Store) StateBytes(shard ids.Shard) (int64, error) {
	if err := s.gate.enter(); err != nil {
		return 0, err
	}
	defer s.gate.leave()
	var sum float64
	for _, class := range wire.StateClasses {
		span := pebble.WithKeyRangeFilter(appendKey(nil, shard, class, nil), appendEnd(nil, shard, class, nil))
		levels, err := s.db.SSTables(span, pebble.WithProperties(), pebble.WithApproximateSpanBytes())
		if err != nil {
			return 0, fmt.Errorf("cannot estimate the size of shard %d: %w", shard, err)
		}
		for _, table := range slices.Concat(levels...) {
			p := table.Properties
			share := min(1, float64(table.ApproximateSpanBytes)/float64(cmp.Or(p.DataSize, table.Size, 1))) // a virtual table has no DataSize
			sum += share * max(0, float64(p.RawKeySize+p.RawValueSize)-tableKeyExcess*float64(p.NumEntries))
		}
	}
	return int64(sum), nil
}
