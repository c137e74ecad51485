package shards

import (
	"cmp"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// Resync replaces the records of the local replica that differ from another node's, or that cannot be read. It also
// ends a Divergence. Meanwhile the replica keeps voting and storing entries, so the group keeps its majority, but it
// applies none.
//
// The function written runs beside the engine when the new records are durable, and before any of them is read.
// The callback done gets ErrNoReplica, ErrMove if the replica is busy, or the error of the transfer.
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

// startResyncs begins to fetch for each replica that has applied all that it knows to be committed.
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

// installResync installs the fetched state. Raft would reject a state that is no newer than its log, so the replica
// is opened again afterwards, as after a restart.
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

// resumeForMembership lets a replica apply entries again if one of them changes the membership, which makes its Resync
// fail. Otherwise it would take part in elections with an outdated list of voters.
func (g *group) resumeForMembership(unapplied []pb.Entry) {
	if g.appliesUpTo != 0 && slices.ContainsFunc(unapplied, isMembershipChange) {
		g.appliesUpTo = 0
	}
}
