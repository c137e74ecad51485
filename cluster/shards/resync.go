package shards

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// Resync repairs the shard's local replica by copying all differing or unreadable records from the given node. On
// success, the replica no longer counts as diverged.
//
// The callback written runs outside the engine's goroutine, once the new records are durable and before any is read.
// The callback done receives the result: nil, ErrNoReplica, ErrMove if the replica is busy, or the transfer's error.
func (e *Engine) Resync(shard ids.Shard, from ids.Node, written func() error, done func(error)) {
	e.withReplica(shard, done, func(g *group) {
		// During the copy, the replica applies no log entries. It keeps voting and storing them, so that the group keeps
		// its majority.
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

// startResyncs starts fetching snapshots for the replicas that are queued for repair. A replica stays queued until it
// has applied its backlog of committed Raft entries.
func (e *Engine) startResyncs() error {
	var waiting []resync
	for _, r := range e.resyncs {
		g := r.group
		// The backlog ends at the commit index as of the first time that the request is examined.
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

// installResync finishes the repair of a replica by installing a fetched snapshot, and reports the result to r.done.
// The repair fails if err is not nil, or if the replica has changed during the fetch. The argument base is the
// replica's applied log index from when the fetch began.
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
	// Raft would reject a snapshot that is no newer than its log. The snapshot is therefore installed directly, and the
	// replica is then reopened as after a restart.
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
		e.o.Log.Info("repaired the local replica of a shard from another node", "shard", int(g.shard), "copied_bytes", a.copied, "kept_bytes", a.kept)
		err := g.open()
		r.done(err)
		return err
	})
}

// resumeForMembership unpauses a replica that is being repaired if one of the given Raft entries changes the group's
// membership. The repair then fails, but the replica avoids taking part in elections with an outdated list of voters.
func (g *group) resumeForMembership(unapplied []pb.Entry) {
	if g.appliesUpTo != 0 && slices.ContainsFunc(unapplied, isMembershipChange) {
		g.appliesUpTo = 0
	}
}
