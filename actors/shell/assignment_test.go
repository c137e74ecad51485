package shell

import (
	"slices"
	"testing"

	"dormouse/codec/ids"
)

func TestLedShardsSpreadOverTheLoops(t *testing.T) {
	a := newAssignment(256, 15)
	counts := make([]int, 15)
	for shard := ids.Shard(0); shard < 256; shard += 15 {
		a.lead(shard)
		counts[a.loops[shard].Load()]++
	}
	if slices.Min(counts) != 1 || slices.Max(counts) != 2 {
		t.Errorf("the loops have %v shards", counts)
	}
}

func TestShardChangesItsLoopOnlyAfterItIsClosed(t *testing.T) {
	for isClosed, want := range map[bool]int32{false: 0, true: 1} {
		a := newAssignment(4, 2)
		a.lead(0)
		a.yield(0)
		a.lead(2)
		if isClosed {
			a.closed(0)
		}
		a.lead(0)
		if got := a.loops[0].Load(); got != want {
			t.Errorf("closed: %v; the shard is on loop %d, want %d", isClosed, got, want)
		}
	}
}
