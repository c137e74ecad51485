package store

import (
	"fmt"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Room returns the number of bytes that can be stored before the free space falls below Options.LowSpace, as of the
// last measurement. It is 0 if the disk is full or hangs, and unlimited if the file system reports no figure.
func (s *Store) Room() int64 {
	available := s.space.available.Load()
	switch {
	case s.pulse.stuck.Load() || s.Space() == Full:
		return 0
	case available < 0:
		return math.MaxInt64
	}
	return max(0, available-s.space.lowMark.Load())
}

// ShardBytes estimates the disk space that the state of a shard takes. Writes that are only in the write-ahead log
// are not included.
func (s *Store) ShardBytes(shard ids.Shard) (sum int64, err error) {
	if err := s.gate.enter(); err != nil {
		return 0, err
	}
	defer s.gate.leave()
	for _, class := range wire.StateClasses {
		size, err := s.db.EstimateDiskUsage(appendKey(nil, shard, class, nil), appendEnd(nil, shard, class, nil))
		if err != nil {
			return 0, fmt.Errorf("cannot estimate the size of shard %d: %w", shard, err)
		}
		sum += int64(size)
	}
	return sum, nil
}
