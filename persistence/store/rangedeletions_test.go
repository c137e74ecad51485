package store

import (
	"encoding/binary"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/wire"
)

func TestOnlyCostlyRangeDeletionsCauseAFlush(t *testing.T) {
	for _, c := range []struct {
		name                  string
		writes, rangesInWrite int
		wantRangesLeft        int64
	}{
		{"few writes", 100, 1, 100},
		{"many ranges in one write", 1, 5000, 5000},
		{"many writes", 2000, 1, 0},
		{"many ranges in each of several writes", 100, 300, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			o := small(vfs.NewMem())
			o.MemTableBytes = 64 << 20
			s := opened(t, o)
			for range 160 { // Pebble's first memtable is small, and each full one is followed by a larger one.
				apply(t, s, put(0, wire.ClassContact, "k", strings.Repeat("v", 100<<10)))
			}
			noError(t, s.db.Flush())
			for write := range c.writes {
				apply(t, s, in(0, func(b *wire.Batch) {
					for i := range c.rangesInWrite {
						key := binary.BigEndian.AppendUint32(nil, uint32(write*c.rangesInWrite+i))
						b.DeleteRange(wire.ClassBulk, key, wire.PrefixEnd(key))
					}
				}))
			}
			before := s.Metrics().Flushes
			for range 2 {
				s.flushCostlyRangeDeletions()
				synctest.Wait()
			}
			flushes, left := s.Metrics().Flushes-before, s.ranges.count.Load()
			if left != c.wantRangesLeft || flushes > 1 {
				t.Errorf("%s: %d range deletions are left after %d flushes, want %d", c.name, left, flushes, c.wantRangesLeft)
			}
		})
	}
}
