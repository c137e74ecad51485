package shards

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A follower collects the writes of committed entries in memory and stores them in large batches, which
// is much cheaper than storing a few in each turn of the engine. A crash loses nothing, because the
// entries are still in the Raft log: the log is never trimmed, and the applied index is never stored,
// ahead of the stored state (see keep).

// These constants limit how long a Raft follower buffers committed writes in memory. It stores them after deferTicks
// ticks, or sooner if they reach Options.LogBytes/deferShare bytes.
const (
	deferTicks = 10
	deferShare = 64
)

// defers reports whether this replica may buffer more committed writes in memory instead of storing them at once. Only
// Raft followers buffer writes, and only up to a size limit.
func (g *group) defers() bool {
	// The system group must store its writes at once, because every node reads its own copy of the cluster-wide data. So
	// must a replica that is receiving a snapshot, because the transfer compares the stored state.
	return !g.leads && !g.fetching && g.shard != ids.System && len(g.deferred.Bytes()) < g.engine.o.LogBytes/deferShare
}

// release moves the committed writes that this replica has buffered in memory into the queue for the storage.
func (g *group) release() {
	g.state.released = g.log.applied
	if g.deferred.Len() == 0 {
		return
	}
	// Store the applied index too. A conflict with another replica's log can be detected only for entries that are known
	// to be applied.
	if !g.single() {
		g.putApplied()
	}
	g.pending().Append(&g.deferred)
	g.deferred.Reset()
	if cap(g.deferred.Bytes()) > maxSpare {
		g.deferred = wire.Batch{}
	}
}

// releaseDue periodically flushes the writes that Raft followers have buffered in memory into the queue for the
// storage. Its argument is the number of ticks since the previous call.
func (e *Engine) releaseDue(ticks int) {
	for _, g := range e.list {
		// Each group is flushed once every deferTicks ticks. The groups are staggered, so that no write takes long.
		if (e.ticks.Load()+int64(g.shard))%deferTicks < int64(ticks) {
			g.release()
		}
	}
}
