package shards

import (
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Divergence says how a replica disagrees with the rest of its Raft group. The values are stored and must not change.
//
// A diverged replica serves no requests and sends no snapshots until Resync or Recover repairs it. It is never deleted,
// because it may hold the only copy of some writes.
type Divergence byte

const (
	// DifferentState means that the replica has the same log as the other replicas, but its records differ from theirs.
	// It still votes and stores log entries.
	DifferentState Divergence = 1 + iota
	// ConflictingHistory means that the replica has applied log entries that the rest of its group does not have. It
	// ignores the group's messages.
	ConflictingHistory
)

func (g *group) isDiverged() bool { return g.log.diverged != 0 }
func (g *group) isFrozen() bool   { return g.log.diverged == ConflictingHistory }

// MarkDifferent takes the shard's local replica out of service because its data differs from that of the other
// replicas. It calls done with nil once this is recorded on disk, or with an error.
func (e *Engine) MarkDifferent(shard ids.Shard, done func(error)) {
	e.withReplica(shard, done, func(g *group) { done(e.markDiverged(g, DifferentState)) })
}

// withReplica schedules f to run on the engine's goroutine with the shard's local Raft group. It calls fail instead if
// there is no local replica (ErrNoReplica), if the replica is still receiving its state (ErrMove), or if the engine has
// stopped (ErrClosed).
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

// markDiverged records on disk that the replica g disagrees with the rest of its Raft group, and stops it from serving
// requests. If the replica is already marked, the more severe reason is kept.
func (e *Engine) markDiverged(g *group, why Divergence) error {
	why = max(why, g.log.diverged)
	b := new(wire.Batch)
	g.keep()
	b.Put(wire.ClassRaft, keyDiverged, []byte{byte(why)})
	err := e.commit(g, b)
	if err != nil {
		return fmt.Errorf("cannot mark the replica of shard %d as diverged: %w", g.shard, err)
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

// rejectConflict handles a message from a replica whose Raft log conflicts with the local one. If the message shows
// that the group has continued without the local replica, that replica is taken out of service. Otherwise the message
// is ignored, so that neither replica votes for the other.
func (e *Engine) rejectConflict(g *group, r *received) error {
	hasGoneOn := r.lineage.leader != epoch{} || r.gone != mark{}
	// A replica that leads the group, or follows another active leader, stays in service.
	hasOtherLeader := g.leads || g.leader != 0 && g.leader != r.from && g.silent <= electionTicks
	if !hasGoneOn || hasOtherLeader {
		return nil
	}
	e.o.Log.Error("this node's replica of a shard has committed writes that the other replicas lack; it is kept, but no longer used",
		"shard", int(g.shard), "other", r.from.String())
	return e.markDiverged(g, ConflictingHistory)
}

// abdicate starts handing the Raft leadership to the voter whose log is most up to date. It is used when this replica's
// data disagrees with the group's. It does nothing if a handover is under way or all other voters lag too far.
func (g *group) abdicate() {
	// A diverged replica is allowed to win an election, because it may be the only running member with the latest
	// entries.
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
