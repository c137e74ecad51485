package shards

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// appends collects what all groups add to their logs. One write is in progress at a time, and everything that arrives
// meanwhile shares the next one.
type appends struct {
	running  *write // the write that is in progress, or nil
	next     *write // the write that collects new entries, or nil
	isUrgent bool   // whether the next write has a term, a vote or an entry of the system group
	isHeld   bool   // whether the next write should wait for more entries, unless it is urgent (see batching.go)
	scratch  []byte
}

// responses are messages that may be delivered only when a group's log is synced up to some point.
type responses struct {
	group    *group
	node     *raft.RawNode // that has produced them
	messages []pb.Message
}

// queueAppend adds the entries and the hard state of a Ready to the log in memory, and to the next write.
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

// deliverAfterSync delivers messages as soon as everything that the group has queued for its log is synced.
func (e *Engine) deliverAfterSync(g *group, messages []pb.Message) error {
	w := g.lastAppend
	if w == nil {
		return e.deliver(g, messages)
	}
	w.responses = append(w.responses, responses{g, g.node, messages})
	return nil
}

// deliver passes messages to the group itself or to other nodes.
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

// startDueAppend starts the next write to the logs, unless it has to wait. A node that is far behind with its states
// acknowledges no further entries, which limits its memory.
func (e *Engine) startDueAppend() {
	a := &e.appends
	isDue := !a.isHeld || a.isUrgent || e.writes.inPlace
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

// awaitAppends returns when all logs are synced.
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

// finishAppends delivers the responses that have waited for a write. It discards those of a replica that has been
// removed or reopened since.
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
