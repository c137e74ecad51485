package store

import (
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// A damaged table makes every compaction fail that includes it. Pebble would repeat such a compaction at once, and
// block all writes when too many tables have piled up above it.

const (
	// retryPause is short, because Pebble may hold its lock meanwhile.
	retryPause = 50 * time.Millisecond
	// maxOverlapWithDamage is the number of overlapping tables from which a damaged store rejects writes. It leaves
	// room for the memtables, which a start must be able to flush.
	maxOverlapWithDamage = stopWritesAt - memTables
)

var errClogged = fmt.Errorf("%w, and nothing more can be stored; run dormouse doctor", ErrDamaged)

// isClogged reports whether damage has held up compactions for so long that no more data fits.
func (s *Store) isClogged() bool {
	return s.overlap.Load() >= maxOverlapWithDamage && len(s.findings.list()) > 0
}

// backgroundFailed handles the failure of a flush, a compaction or the collection of statistics. If Health reports
// the cause, it slows down the next attempt instead of logging it.
func (s *Store) backgroundFailed(err error) {
	if pebble.IsCorruptionError(err) || len(s.findings.list()) > 0 || s.disk.monitor.recentFailure() != nil {
		time.Sleep(retryPause)
		return
	}
	s.log.Error("store: background work failed", "err", err.Error()) // not err, which prints a stack
}
