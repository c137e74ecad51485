package shards

import (
	"bytes"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// sendAll appends a Raft group's outgoing messages to the frame for each receiving node, and sends any
// frame that becomes full.
func (e *Engine) sendAll(w *ready) error {
	g := w.group
	for i := range w.Messages {
		m := &w.Messages[i]
		if w.onlyTellsCommit(m) {
			continue
		}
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
	}
	return nil
}

// onlyTellsCommit reports whether the Raft message m only announces a new commit index and can be dropped.
// Nobody reads a follower's copy of a device shard, so the follower can wait for the next entry or heartbeat
// to learn the index. It returns false for commits that must be announced immediately: those in the system
// group (cluster-wide data), a new leader's first entry, and membership changes.
func (w *ready) onlyTellsCommit(m *pb.Message) bool {
	urgent := func(e pb.Entry) bool { return e.Type != pb.EntryNormal || len(e.Data) == 0 }
	return m.Type == pb.MsgApp && len(m.Entries) == 0 && w.group.shard != ids.System &&
		len(w.CommittedEntries) > 0 && !slices.ContainsFunc(w.CommittedEntries, urgent)
}

// frameBytes is the size at which a frame of Raft messages is sent without waiting for more messages.
const frameBytes = 1 << 20

func (e *Engine) sendFrame(to ids.Node) {
	frame := e.frames[to]
	e.sentBytes.Add(int64(len(frame)))
	e.o.Send(to, bytes.Clone(frame))
	if e.frames[to] = frame[:0]; cap(frame) > maxSpare {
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
