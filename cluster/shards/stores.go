package shards

import (
	"slices"

	"dormouse/codec/wire"
)

// The writes of a committed entry pass through these stages:
//
//	stateQueue.batch ─ startStores ─▶ write ─ finishStores ─▶ visible
//	(up to log.applied)                                       (up to stored)
//
// They are not synced, and the storage may keep them in memory for seconds. A crash loses nothing, because the entries
// are still in the Raft log.

// stateQueue tracks the writes of a Raft group's applied entries until a worker goroutine has stored them. Updates of
// the applied index and deletions of log entries go through the same queue, so that they never reach the disk before
// the data that they depend on.
type stateQueue struct {
	batch   *wire.Batch // the changes that wait for a worker, or nil
	sync    bool        // whether the batch must be synced, because it changes the membership
	running *write      // the write that a worker is performing, or nil
	stored  mark        // the last entry whose writes can be read from the storage
}

// stored is the Raft log position up to which a group's changes will be in the storage once a pending write completes.
type stored struct {
	group *group
	upTo  mark
}

// maxUnstored is the number of bytes of applied changes that may wait to be stored. At this limit, the node stops
// writing new Raft log entries until the storage has caught up.
const maxUnstored = 32 << 20

// resetState empties the group's write queue and marks all applied Raft entries as stored. The caller must first wait
// for the group's pending writes (see Engine.drain).
func (g *group) resetState() {
	g.state = stateQueue{stored: g.log.applied}
	g.kept = g.log.applied.index
}

// pending returns the batch for the group's next storage write, creating and queueing one if necessary. The caller must
// add at least one change to it.
func (g *group) pending() *wire.Batch {
	if g.state.batch == nil {
		g.state.batch = g.engine.newBatch()
		g.engine.unstored = append(g.engine.unstored, g)
	}
	return g.state.batch
}

func (e *Engine) unstoredBytes() (n int) {
	for _, g := range e.unstored {
		n += len(g.state.batch.Bytes())
	}
	return n
}

// startStores starts storing the applied changes of the Raft groups, dividing the groups evenly among the idle workers.
// It skips groups that already have a write in progress, so that each group's writes stay in order.
func (e *Engine) startStores() {
	for idle := max(e.o.Workers, 1) - e.storing; idle > 0; idle-- {
		ready := 0
		for _, g := range e.unstored {
			if g.state.running == nil {
				ready++
			}
		}
		if ready == 0 {
			return
		}
		share := (ready + idle - 1) / idle
		e.startStore(share, e.o.Workers > 0, func(g *group) bool { return g.state.running == nil })
	}
}

// startStore starts one storage write with the queued changes of up to n Raft groups that match the predicate. Unless
// isAsync is true, it blocks until the write is done.
func (e *Engine) startStore(n int, isAsync bool, selects func(*group) bool) {
	w := &write{batches: make([]wire.ShardBatch, 0, n), stores: make([]stored, 0, n)}
	for _, g := range e.unstored {
		if len(w.stores) == n || !selects(g) {
			continue
		}
		q := &g.state
		w.batches = append(w.batches, wire.ShardBatch{Shard: g.shard, Batch: q.batch})
		w.stores = append(w.stores, stored{g, g.log.applied})
		w.sync = w.sync || q.sync
		*q = stateQueue{running: w, stored: q.stored}
	}
	e.unstored = slices.DeleteFunc(e.unstored, func(g *group) bool { return g.state.batch == nil })
	e.storing++
	e.start(w, isAsync, e.writes.toWorkers)
}

// catchUp blocks until the changes of all log entries that the group has applied can be read from the storage. It
// returns an error if any write has failed.
func (e *Engine) catchUp(g *group) error {
	if g.state.running != nil {
		e.await(g.state.running)
	}
	if g.state.batch != nil && e.firstFailure() == nil {
		e.startStore(1, false, func(other *group) bool { return other == g })
	}
	return e.firstFailure()
}

// finishStores marks the Raft entries whose changes were in the completed write w as stored. It then reports the
// results of the proposals that were waiting for those entries.
func (e *Engine) finishStores(w *write) {
	if len(w.stores) > 0 {
		e.storing--
	}
	for _, s := range w.stores {
		g := s.group
		if g.state.running != w { // a later write, or a new state, has superseded it
			continue
		}
		g.state.running = nil
		g.state.stored = s.upTo
		g.settle()
		g.touch()
	}
}

// settle reports the results of the group's proposals up to the last Raft entry whose changes are stored. A committed
// proposal succeeds, and any other fails with ErrLeadershipLost.
func (g *group) settle() {
	q := &g.state
	if q.batch == nil && q.running == nil { // some entries have no writes
		q.stored = g.log.applied
	}
	for len(g.flights) > 0 && g.flights[0].index <= q.stored.index {
		f := g.flights[0]
		g.flights = g.flights[1:]
		if f.isCommitted {
			g.engine.answer(f.proposals, nil)
		} else {
			g.engine.answer(f.proposals, ErrLeadershipLost)
		}
	}
}
