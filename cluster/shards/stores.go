package shards

import (
	"slices"

	"dormouse/codec/wire"
)

// The writes of a committed entry pass through these stages, of which only followers stay in the first:
//
//	group.deferred ─ release ─▶ stateQueue.batch ─ startStores ─▶ write ─ finishStores ─▶ visible
//	(up to log.applied)         (up to released)                                          (up to stored)

// stateQueue holds the writes to a group's state that are waiting for a worker. They include the applied index and the
// trimming of the log, so that neither can get ahead of the state.
type stateQueue struct {
	batch    *wire.Batch // the changes that wait for a worker, or nil
	sync     bool        // whether the batch must be synced, because it changes the membership
	running  *write      // the write that a worker is performing, or nil
	released mark        // the last entry whose writes have entered the queue
	stored   mark        // the last entry whose writes can be read from the storage
}

// stored says that a write brings a group's state up to an entry.
type stored struct {
	group *group
	upTo  mark
}

// maxUnstored is how many bytes may wait for the workers before the logs stop growing.
const maxUnstored = 32 << 20

// resetState notes that the storage has exactly the applied entries. The group must have been drained.
func (g *group) resetState() {
	g.state = stateQueue{released: g.log.applied, stored: g.log.applied}
	g.kept = g.log.applied.index
}

// pending returns the batch that the group's next write to its state will store. The caller must add to it.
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

// startStores divides the waiting groups among the idle workers.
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

// startStore starts one write for the first n waiting groups that the function selects.
func (e *Engine) startStore(n int, isAsync bool, selects func(*group) bool) {
	w := &write{batches: make([]wire.ShardBatch, 0, n), stores: make([]stored, 0, n)}
	for _, g := range e.unstored {
		if len(w.stores) == n || !selects(g) {
			continue
		}
		q := &g.state
		w.batches = append(w.batches, wire.ShardBatch{Shard: g.shard, Batch: q.batch})
		w.stores = append(w.stores, stored{g, q.released})
		w.sync = w.sync || q.sync
		*q = stateQueue{running: w, released: q.released, stored: q.stored}
	}
	e.unstored = slices.DeleteFunc(e.unstored, func(g *group) bool { return g.state.batch == nil })
	e.storing++
	e.start(w, isAsync, e.writes.toWorkers)
}

// catchUp returns when the storage has all applied entries of a group.
func (e *Engine) catchUp(g *group) error {
	g.release()
	if g.state.running != nil {
		e.await(g.state.running)
	}
	if g.state.batch != nil && e.firstFailure() == nil {
		e.startStore(1, false, func(other *group) bool { return other == g })
	}
	return e.firstFailure()
}

// finishStores makes the entries that a write has stored visible.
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

// settle answers the proposals whose entries are stored.
func (g *group) settle() {
	q := &g.state
	if q.batch == nil && q.running == nil { // some entries have no writes
		q.stored = q.released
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
