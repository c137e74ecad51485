package shards

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// Resync repairs the shard's local replica by copying, from the node from, all records that differ or cannot be read
// locally. It also clears the replica's Divergence. During the copy, the replica applies no log entries, but keeps
// voting and storing them, so that the group keeps its majority.
//
// written is called outside the engine's goroutine once the new records are durable, and before any of them is read.
// done is called with nil on success, and otherwise with ErrNoReplica, ErrMove if the replica is busy, or the error of
// the transfer.
func (e *Engine) Resync(shard ids.Shard, from ids.Node, written func() error, done func(error)) {
	e.withReplica(shard, done, func(g *group) {
		g.fetching = true
		e.resyncs = append(e.resyncs, resync{g, g.log.diverged, from, written, done})
	})
}

type resync struct {
	group    *group
	diverged Divergence // when the caller asked; a later one must not be discarded
	from     ids.Node
	written  func() error
	done     func(error)
}

// startResyncs starts the transfers that Resync has requested. Each replica must first apply the log entries that were
// committed when its request was first examined; until then, the request stays queued.
func (e *Engine) startResyncs() error {
	var waiting []resync
	for _, r := range e.resyncs {
		g := r.group
		g.appliesUpTo = cmp.Or(g.appliesUpTo, g.node.BasicStatus().Commit)
		if g.log.applied.index < g.appliesUpTo { // the remaining entries are not synced yet
			waiting = append(waiting, r)
			continue
		}
		err := e.catchUp(g)
		if err != nil {
			return err
		}
		base := g.log.applied.index
		g.resumeForMembership(g.log.entries[base-g.log.head.index:])
		e.o.Go(func() {
			a, err := e.fetch(g.shard, r.from, base)
			e.inbox.call(func() { e.installResync(r, base, a, err) })
		})
	}
	e.resyncs = waiting
	return nil
}

// installResync completes a Resync by installing the fetched snapshot a, and reports the outcome to r.done. It fails if
// the fetch has returned err, or if the replica has changed since the fetch began at the applied index base. Raft would
// reject a snapshot that is no newer than its log, so the snapshot is installed directly, and the replica is then
// reopened as after a restart.
func (e *Engine) installResync(r resync, base uint64, a arrival, err error) {
	g := r.group
	g.fetching = false
	g.appliesUpTo = 0
	isTooOld := a.as.index < base && !g.isFrozen()
	if err == nil && (g.leads || g.away || g.log.applied.index != base || isTooOld || g.log.diverged != r.diverged) {
		err = fmt.Errorf("%w: shard %d: the replica has changed during the copy", ErrMove, g.shard)
	}
	if err != nil {
		r.done(err)
		return
	}
	rd := raft.Ready{HardState: g.log.hard}
	rd.Snapshot.Metadata = pb.SnapshotMetadata{ConfState: a.conf, Index: a.as.index, Term: a.as.term}
	if rd.Term < a.as.term {
		rd.HardState = pb.HardState{Term: a.as.term}
	}
	rd.Commit = a.as.index
	if term, _ := g.log.Term(a.as.index); term == a.as.term && !g.isFrozen() { // the replica has acknowledged the later entries
		rd.Entries = slices.Clone(g.log.entries[a.as.index-g.log.head.index:])
	}
	g.partial = a.partial
	e.replaceState(g, rd, r.written, func() error {
		e.o.Log.Info("repaired the local replica of a shard from another node", "shard", int(g.shard), "copied", a.copied, "kept", a.kept)
		err := g.open()
		r.done(err)
		return err
	})
}

// resumeForMembership lets a replica that is paused for a Resync resume applying log entries if one of the unapplied
// entries changes the group's membership. This makes the Resync fail, but the replica would otherwise take part in
// elections with an outdated list of voters.
func (g *group) resumeForMembership(unapplied []pb.Entry) {
	if g.appliesUpTo != 0 && slices.ContainsFunc(unapplied, isMembershipChange) {
		g.appliesUpTo = 0
	}
}
