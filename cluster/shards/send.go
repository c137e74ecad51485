package shards

import (
	"bytes"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// route dispatches the messages of a raft.Ready, whose writes must already have been queued. Vote requests and messages
// that depend on the log write are held until that write is synced, and the others are passed on at once. If
// hidesCommit is true, it drops empty appends, which would only announce the new commit index.
func (e *Engine) route(g *group, messages []pb.Message, hidesCommit bool) (err error) {
	for i := range messages {
		switch m := &messages[i]; {
		case m.Type == pb.MsgStorageAppend:
			err = e.deliverAfterSync(g, m.Responses)
		case m.Type == pb.MsgStorageApply: // the engine itself waits for the state where it must
			err = e.deliver(g, m.Responses)
		case m.Type == pb.MsgVote: // otherwise a node could lead a term, forget it in a crash, and lead it again
			err = e.deliverAfterSync(g, messages[i:i+1])
		case m.Type == pb.MsgApp && len(m.Entries) == 0 && hidesCommit:
		default:
			err = e.send(g, m)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// send appends a message to the frame for its receiver, and sends the frame if it is full.
func (e *Engine) send(g *group, m *pb.Message) error {
	to := ids.Node(m.To)
	if m.Type == pb.MsgSnap {
		g.asked[to] = 0
	}
	g.announceNeeded(m)
	if g.needsLineage(m) {
		g.sendLineage(to)
	}
	frame, err := appendMessage(e.frames[to], g.shard, m)
	if err != nil {
		return err
	}
	e.frames[to] = frame
	e.sentMessages.Add(1)
	if len(frame) >= frameBytes {
		e.sendFrame(to)
	}
	return nil
}

// mayHideCommit reports whether the commit index has advanced past before, and the leader can skip the message that
// would only announce this. Nobody reads a follower's copy of a device shard, so the follower can learn the index from
// the next entry or heartbeat. It returns false for commits that must be announced at once: those of the system group,
// a new leader's first entry, and membership changes.
func (g *group) mayHideCommit(before uint64) bool {
	l := g.log
	if g.shard == ids.System || l.hard.Commit <= before || before < l.head.index {
		return false
	}
	isUrgent := func(e pb.Entry) bool { return isMembershipChange(e) || len(e.Data) == 0 }
	return !slices.ContainsFunc(l.entries[before-l.head.index:l.hard.Commit-l.head.index], isUrgent)
}

// frameBytes is the size at which a frame of Raft messages is sent without waiting for more messages.
const frameBytes = 1 << 20

func (e *Engine) sendFrame(to ids.Node) {
	frame := e.frames[to]
	e.sentBytes.Add(int64(len(frame)))
	e.o.Send(to, bytes.Clone(frame))
	e.frames[to] = frame[:0]
	if cap(frame) > maxSpare {
		delete(e.frames, to)
	}
}

func (e *Engine) flushFrames() {
	list := make([]ids.Node, 0, 8)
	for to, frame := range e.frames {
		if len(frame) > 0 {
			list = append(list, to)
		}
	}
	slices.Sort(list)
	for _, to := range list {
		e.sendFrame(to)
	}
}
