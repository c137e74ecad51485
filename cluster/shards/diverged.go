package shards

import (
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Divergence says why a replica is not trusted. Such a replica serves nothing and supplies no copies. It may be the
// only copy of something, so nothing but Resync or Recover changes that, and it is never deleted. The values are stored.
type Divergence byte

const (
	// DifferentState means that the replica has the group's log, but other records. It still votes and stores entries.
	DifferentState Divergence = 1 + iota
	// ConflictingHistory means that the replica has applied entries that the group lacks. It ignores the group.
	ConflictingHistory
)

func (g *group) isDiverged() bool { return g.log.diverged != 0 }
func (g *group) isFrozen() bool   { return g.log.diverged == ConflictingHistory }

// MarkDifferent gives the local replica the divergence DifferentState, and calls done when that is durable.
func (e *Engine) MarkDifferent(shard ids.Shard, done func(error)) {
	e.withReplica(shard, done, func(g *group) { done(e.markDiverged(g, DifferentState)) })
}

// withReplica runs f on the engine's goroutine. If the replica is missing or is being copied, it calls fail instead.
func (e *Engine) withReplica(shard ids.Shard, fail func(error), f func(*group)) {
	isAccepted := e.inbox.call(func() {
		switch g := e.groups[shard]; {
		case g == nil:
			fail(ErrNoReplica)
		case g.blank() || g.away || g.fetching:
			fail(fmt.Errorf("%w: shard %d: this node is still receiving a copy of the shard", ErrMove, shard))
		default:
			f(g)
		}
	})
	if !isAccepted {
		fail(ErrClosed)
	}
}

func (e *Engine) markDiverged(g *group, why Divergence) error {
	why = max(why, g.log.diverged)
	b := new(wire.Batch)
	g.keep()
	b.Put(wire.ClassRaft, keyDiverged, []byte{byte(why)})
	err := e.commit(g, b)
	if err != nil {
		return fmt.Errorf("shards: cannot mark the replica of shard %d as diverged: %w", g.shard, err)
	}
	g.log.diverged = why
	g.told = published{}
	g.yield()
	g.touch()
	return nil
}

func parseDivergence(b []byte) (Divergence, error) {
	if len(b) != 1 || Divergence(b[0]) > ConflictingHistory {
		return 0, fmt.Errorf("%w: invalid mark of divergence %x", errRecord, b)
	}
	return Divergence(b[0]), nil
}

// rejectConflict handles a message from a replica with another history. Neither may vote for the other. If the
// sender speaks for a group that has gone on, this replica is the one that stands aside.
func (e *Engine) rejectConflict(g *group, r *received) error {
	hasGoneOn := r.lineage.leader != epoch{} || r.gone != mark{}
	hasOtherLeader := g.leads || g.leader != 0 && g.leader != r.from && g.silent <= electionTicks
	if !hasGoneOn || hasOtherLeader {
		return nil
	}
	e.o.Log.Error("this node's replica of a shard has committed writes that the other replicas lack; it is kept, but no longer used",
		"shard", int(g.shard), "other", r.from.String())
	return e.markDiverged(g, ConflictingHistory)
}

// abdicate makes a diverged leader hand over to the voter that has most of its log. Such a replica may win an
// election, because it may be the only running member with the last entries.
func (g *group) abdicate() {
	if !g.leads || g.heir != 0 {
		return
	}
	fewest := uint64(maxBehind)
	for _, n := range nodes(g.log.conf.Voters) {
		if lacks := g.lacks(n); n != g.engine.o.Self && lacks <= fewest {
			g.heir = n
			g.heirTicks = 0
			fewest = lacks
		}
	}
}
