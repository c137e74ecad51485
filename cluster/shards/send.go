package shards

import (
	"bytes"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// route dispatches the messages of a raft.Ready, whose writes must already be queued. Messages that depend on those
// writes, such as vote requests, wait until the log is synced. If hidesCommit is true, messages that only announce a
// new commit index are dropped.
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

// send adds a Raft message to the outgoing buffer for its destination node, and flushes the buffer if it is full.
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

// mayHideCommit reports whether the Raft leader can skip the message that announces a new commit index. Followers then
// learn the index from the next entry or heartbeat. The argument is the previous commit index; if the index has not
// advanced, the result is false.
func (g *group) mayHideCommit(before uint64) bool {
	l := g.log
	// Nobody reads a follower's copy of a device shard, but commits of the system group must be announced at once.
	if g.shard == ids.System || l.hard.Commit <= before || before < l.head.index {
		return false
	}
	// Membership changes and a new leader's first entry must also be announced at once.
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
