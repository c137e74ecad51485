package shards

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// appends batches the log writes of all Raft groups on this node, so that they share one fsync. Only one write is in
// progress at a time, and all entries that arrive meanwhile go into the next write.
type appends struct {
	running  *write // the write that is in progress, or nil
	next     *write // the write that collects new entries, or nil
	isUrgent bool   // whether the next write has a term, a vote or an entry of the system group
	isHeld   bool   // whether the next write should wait for more entries, unless it is urgent (see batching.go)
	scratch  []byte
}

// responses holds Raft messages of one group, such as acknowledgements and votes, that must not be delivered until the
// log write on which they depend has been synced to disk.
type responses struct {
	group    *group
	node     *raft.RawNode // that has produced them
	messages []pb.Message
}

// queueAppend queues the new Raft log entries, term and vote in rd for the next synced disk write. It updates the
// group's in-memory log immediately. If only the commit index has changed, nothing is written.
func (e *Engine) queueAppend(g *group, rd *raft.Ready) {
	before := g.log.hard
	if !raft.IsEmptyHardState(rd.HardState) {
		g.log.hard = rd.HardState
	}
	hasPromise := g.log.hard.Term != before.Term || g.log.hard.Vote != before.Vote
	if !hasPromise && len(rd.Entries) == 0 {
		return
	}
	a := &e.appends
	b := e.newBatch()
	a.scratch = g.log.write(b, rd.Entries, a.scratch)
	if cap(a.scratch) > maxSpare {
		a.scratch = nil
	}
	// A replica normally learns the commit index again after a crash. However, one that holds a membership change must know
	// that the previous change is committed. Otherwise it could count votes by a membership that is two changes old.
	if hasPromise || slices.ContainsFunc(rd.Entries, isMembershipChange) {
		b.Put(wire.ClassRaft, keyHard, appendHard(nil, g.log.hard))
	}
	g.log.append(rd.Entries)
	if a.next == nil {
		a.next = &write{sync: true}
	}
	a.next.batches = append(a.next.batches, wire.ShardBatch{Shard: g.shard, Batch: b})
	a.isUrgent = a.isUrgent || hasPromise || g.shard == ids.System
	g.lastAppend = a.next
}

func isMembershipChange(e pb.Entry) bool { return e.Type != pb.EntryNormal }

// deliverAfterSync delivers Raft messages once all log writes that the group has queued so far are synced to disk. If
// no such write is pending, it delivers them immediately.
func (e *Engine) deliverAfterSync(g *group, messages []pb.Message) error {
	w := g.lastAppend
	if w == nil {
		return e.deliver(g, messages)
	}
	w.responses = append(w.responses, responses{g, g.node, messages})
	return nil
}

// deliver passes each Raft message to its recipient. Messages addressed to this node are stepped into the group's local
// Raft instance, and all others are queued for the network.
func (e *Engine) deliver(g *group, messages []pb.Message) error {
	for i := range messages {
		m := &messages[i]
		if m.To == uint64(e.o.Self) {
			_ = g.node.Step(*m) // Raft rejects it only if this node has left the group
			g.touch()
			continue
		}
		err := e.send(g, m)
		if err != nil {
			return err
		}
	}
	return nil
}

// startDueAppend starts writing the queued Raft log entries to disk. It does nothing while another log write is
// running, while a larger batch is being collected, or while the storage has too large a backlog.
func (e *Engine) startDueAppend() {
	a := &e.appends
	isDue := !a.isHeld || a.isUrgent || e.writes.inPlace
	// While too many applied changes wait to be stored, the node acknowledges no entries. This limits its memory use.
	if a.next != nil && a.running == nil && isDue && e.unstoredBytes() < maxUnstored {
		e.startAppend(e.o.AsyncLog)
	}
}

func (e *Engine) startAppend(isAsync bool) {
	a := &e.appends
	a.running = a.next
	a.next = nil
	a.isUrgent = false
	e.start(a.running, isAsync, e.writes.toAppender)
}

// awaitAppends blocks until the running and the queued log writes of all Raft groups are synced to disk. It returns an
// error if any write has failed.
func (e *Engine) awaitAppends() error {
	a := &e.appends
	if a.running != nil {
		e.await(a.running)
	}
	if a.next != nil && e.firstFailure() == nil {
		e.startAppend(false)
	}
	return e.firstFailure()
}

// finishAppends delivers the Raft messages that were waiting for the completed write w to be synced. It discards the
// messages of a replica that has been removed or reopened in the meantime.
func (e *Engine) finishAppends(w *write) error {
	if e.appends.running == w {
		e.appends.running = nil
	}
	for _, r := range w.responses {
		g := r.group
		if g.lastAppend == w {
			g.lastAppend = nil
		}
		if g.node != r.node || e.groups[g.shard] != g {
			continue
		}
		err := e.deliver(g, r.messages)
		if err != nil {
			return err
		}
	}
	return nil
}
