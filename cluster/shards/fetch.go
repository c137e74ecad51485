package shards

import (
	"fmt"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// A member that lags too far behind, or is new, is sent the name of a state by
// raft (MsgSnap), and comes for the state itself:
//
//	leader ── MsgSnap ──▶ member ── digests of ranges, the records of some ──▶ leader's Serve: one moment of its storage
//	                        │ staged, in the storage
//	                        ▼ all is here
//	                      raft takes the snapshot ── synced: what is to be installed ──▶ old state goes, new comes
//
// Where the member has an older state, it keeps the ranges whose digests agree: what was
// measured in the years before is most of a state, and does not change. That it keeps
// them counts only while no entry was applied since it read them.
//
// A crash before raft took it leaves parts that are removed; one after it, and the
// next start installs them again from the beginning.
//
// A new replica of a device shard has no state to protect, and nobody reads it. Its records are
// therefore written in place, and only an empty part is staged, which marks them as incomplete.

// arrival is a state that lies staged.
type arrival struct {
	as      mark
	conf    pb.ConfState
	base    uint64 // the entry that the older state here has, 0 where nothing of it was kept
	partial bool   // what was kept is not staged

	copied, kept int // bytes
}

// takeState queues the fetching of what a leader named.
func (e *Engine) takeState(g *group, r *received) {
	if g.fetching || g.isDiverged() || e.o.Fetch == nil {
		return
	}
	if r.msg.Snapshot == nil || r.msg.Snapshot.Metadata.Index <= g.log.applied.index {
		g.touch()
		_ = g.node.Step(r.msg) // raft tells the leader how far it is
		return
	}
	e.queueOffer(g, r.msg)
}

// startFetch begins to fetch the state that a leader has offered.
func (e *Engine) startFetch(g *group, msg pb.Message) {
	g.fetching = true
	from, base := ids.Node(msg.From), g.log.applied.index
	e.o.Go(func() {
		a, err := e.fetch(g.shard, from, base)
		e.inbox.call(func() { e.fetched(g, msg, a, err) })
	})
}

// fetched gives raft the snapshot that now lies here.
func (e *Engine) fetched(g *group, msg pb.Message, a arrival, err error) {
	g.fetching = false
	if e.groups[g.shard] != g || g.away || g.isDiverged() {
		return
	}
	if err == nil && a.base != 0 && a.base != g.log.applied.index {
		err = fmt.Errorf("the local replica of shard %d changed while the snapshot was being fetched", g.shard)
	}
	if err != nil {
		e.o.Log.Warn("fetching a shard snapshot failed; the shard's leader will offer it again", "shard", int(g.shard), "error", err)
		return
	}
	if s := g.node.BasicStatus(); s.Term > msg.Term && s.Lead != raft.None && s.Lead != msg.To {
		msg.Term, msg.From = s.Term, s.Lead // what was committed holds for every later leader
	}
	msg.Snapshot = &pb.Snapshot{Metadata: pb.SnapshotMetadata{ConfState: a.conf, Index: a.as.index, Term: a.as.term}}
	g.partial = a.partial
	_ = g.node.Step(msg) // raft says no where it has gone on meanwhile
	g.touch()
	e.kept.Add(int64(a.kept))
	e.o.Log.Info("fetched a shard snapshot from another node", "shard", int(g.shard), "log_index", a.as.index, "copied_bytes", a.copied, "kept_bytes", a.kept)
}

// wait lets time pass, unless the engine ends.
func (e *Engine) wait(d time.Duration) {
	if e.o.FetchBytes < 0 {
		return
	}
	timing.Sleep(e.ctx, d)
}
