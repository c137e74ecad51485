package owner

import (
	"bytes"
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// One step of [Sweep] reads at most this many records, and ends early once it has read this many bytes.
const stepRecords, stepBytes = 256, 256 << 10

// ScannedRecord is a copy of a stored record.
type ScannedRecord struct{ Key, Value []byte }

// Sweep is a whole pass over all records of a class. It calls step with a few records at a time, which must commit
// its changes before it returns. The records may have changed since they were read. Sweep owns the position of the
// pass in ctx, so a task can have only one sweep.
func Sweep(ctx context.Context, state wire.Scanner, shard ids.Shard, class wire.Class, step func([]ScannedRecord) error) error {
	return SweepPrefix(ctx, state, shard, class, nil, step)
}

// SweepPrefix is like [Sweep] for the records whose keys begin with prefix.
func SweepPrefix(ctx context.Context, state wire.Scanner, shard ids.Shard, class wire.Class, prefix []byte, step func([]ScannedRecord) error) error {
	from := Position(ctx)
	if from == nil {
		from = prefix
	}
	for {
		records, isFull, err := ReadStep(state, shard, class, from, wire.PrefixEnd(prefix))
		if err != nil || len(records) == 0 {
			return err
		}
		from = append(bytes.Clone(records[len(records)-1].Key), 0)
		if err := step(records); err != nil || !isFull {
			return err
		}
		if err := Checkpoint(ctx, from); err != nil {
			return err
		}
	}
}

// ReadStep returns the first records of the range [from, to), as many as one step should handle. If isFull is false,
// the range has no further records.
func ReadStep(state wire.Scanner, shard ids.Shard, class wire.Class, from, to []byte) (records []ScannedRecord, isFull bool, err error) {
	size := 0
	err = state.Scan(shard, class, from, to, false, func(key, value []byte) bool {
		records = append(records, ScannedRecord{bytes.Clone(key), bytes.Clone(value)})
		size += len(value)
		isFull = len(records) == stepRecords || size >= stepBytes
		return !isFull
	})
	return records, isFull, err
}
