package store

import (
	"sync/atomic"
	"time"

	"dormouse/internal/util/timing"
)

// Pebble keeps a sorted list of the range deletions in a memtable. Each write with a further range deletion discards
// that list, and the next read of any key has to rebuild all of it. Range deletions are small, so a memtable can collect
// enough of them to make these reads take many milliseconds. The store therefore flushes a memtable early, once
// rebuilding the list has cost about as much as a flush.

// maxRebuiltRanges is the number of range deletions, summed over all rebuilds, from which a memtable is flushed.
const maxRebuiltRanges = 1 << 20

// rangeDeletions estimates what the range deletions in the current memtable have cost.
type rangeDeletions struct {
	count   atomic.Int64
	rebuilt atomic.Int64
}

// add records one write with n range deletions.
func (r *rangeDeletions) add(n int) {
	if n > 0 {
		total := r.count.Add(int64(n))
		r.rebuilt.Add(total)
	}
}

// reset is called when a new memtable begins.
func (r *rangeDeletions) reset() {
	r.count.Store(0)
	r.rebuilt.Store(0)
}

// watchRangeDeletions flushes costly range deletions until the store is closed.
func (s *Store) watchRangeDeletions() {
	for range timing.Ticks(s.quit, time.Second) {
		s.flushCostlyRangeDeletions()
	}
}

func (s *Store) flushCostlyRangeDeletions() {
	if s.ranges.rebuilt.Load() < maxRebuiltRanges || !s.canFlushEarly() {
		return
	}
	err := s.gate.enter()
	if err != nil {
		return
	}
	defer s.gate.leave()
	_, _ = s.db.AsyncFlush() // after an error, the next tick tries again
}

// canFlushEarly reports whether a flush that is not required would neither use scarce room nor make writers wait.
func (s *Store) canFlushEarly() bool {
	m := s.Metrics()
	isHealthy := !m.Stuck && !s.space.refuses() && len(s.findings.list()) == 0
	return isHealthy && m.admitsBulk(s.options.MemTableBytes)
}
