package shards

import (
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A follower collects the writes of committed entries, and stores many at once: that costs
// much less than a few in each turn. A crash loses nothing by it. The entries are in the log, and
// neither is the log trimmed nor the applied index stored ahead of the state (see keep).

// A follower's state lacks committed entries for at most deferTicks, and at most this share of LogBytes.
const (
	deferTicks = 10
	deferShare = 64
)

// defers reports that the writes of committed entries may wait. All nodes read the system
// group, and a transfer compares the stored state.
func (g *group) defers() bool {
	return !g.leads && !g.fetching && g.shard != ids.System && len(g.deferred.Bytes()) < g.engine.o.LogBytes/deferShare
}

// release moves the deferred writes to b.
func (g *group) release(b *wire.Batch) {
	b.Append(&g.deferred)
	if g.deferred.Reset(); cap(g.deferred.Bytes()) > maxSpare {
		g.deferred = wire.Batch{}
	}
}

// catchUp stores the deferred writes now.
func (e *Engine) catchUp(g *group) error {
	if g.deferred.Len() == 0 {
		return nil
	}
	b := new(wire.Batch)
	g.release(b)
	if err := e.commit([]wire.ShardBatch{{Shard: g.shard, Batch: b}}, false); err != nil {
		return fmt.Errorf("shards: store the state of shard %d: %w", g.shard, err)
	}
	return nil
}

// catchUpDue is catchUp for the groups whose time has come in the last ticks. Each tick has
// other groups, so that no turn takes long.
func (e *Engine) catchUpDue(ticks int) error {
	for _, g := range e.list {
		if (e.ticks.Load()+int64(g.shard))%deferTicks < int64(ticks) {
			if err := e.catchUp(g); err != nil {
				return err
			}
		}
	}
	return nil
}
