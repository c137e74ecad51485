package shards

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A follower collects the writes of committed entries in memory and stores them in large batches, which
// is much cheaper than storing a few in each turn of the engine. A crash loses nothing, because the
// entries are still in the Raft log: the log is never trimmed, and the applied index is never stored,
// ahead of the stored state (see keep).

// Limits on how long a Raft follower collects the writes of committed entries in memory before it stores
// them. It stores them after deferTicks ticks at the latest, or when their size reaches
// Options.LogBytes/deferShare.
const (
	deferTicks = 10
	deferShare = 64
)

// defers reports whether this replica may collect the writes of committed Raft entries in memory and store
// them later. Only followers do so. The system group, which holds cluster-wide data, must store them
// immediately, because every node reads its own copy. So must a replica that is receiving a state transfer,
// because the transfer compares the stored state.
func (g *group) defers() bool {
	return !g.leads && !g.fetching && g.shard != ids.System && len(g.deferred.Bytes()) < g.engine.o.LogBytes/deferShare
}

// release queues for storage the writes of committed entries that the group has collected in memory. If the group has
// other members, the applied index is stored with them, because a conflict with another replica's log can be detected
// only for entries that are known to be applied.
func (g *group) release() {
	g.state.released = g.log.applied
	if g.deferred.Len() == 0 {
		return
	}
	if !g.single() {
		g.putApplied()
	}
	g.pending().Append(&g.deferred)
	g.deferred.Reset()
	if cap(g.deferred.Bytes()) > maxSpare {
		g.deferred = wire.Batch{}
	}
}

// releaseDue queues for storage the writes that Raft followers have collected in memory. Each group is flushed once
// every deferTicks ticks, and the groups are staggered so that no single write takes long. ticks is the number of ticks
// that have passed since the previous call.
func (e *Engine) releaseDue(ticks int) {
	for _, g := range e.list {
		if (e.ticks.Load()+int64(g.shard))%deferTicks < int64(ticks) {
			g.release()
		}
	}
}
