package shards

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// These constants limit how much Raft log a node sends from disk to lagging members before it awaits acknowledgements.
// Without them, Raft would send 8 MiB per group at once, which would block both nodes for seconds and delay heartbeats.
//
// The rate limit for snapshots does not apply here. A member must catch up faster than the devices write, and a
// majority may depend on it.
const (
	replayWindowBytes  = 512 << 10
	replayMessageBytes = 128 << 10
	replayTicks        = 5 // after which an unacknowledged message no longer occupies the window
)

// replayWindow is the flow-control window for log entries that are read from disk and sent to lagging members. It
// tracks the unacknowledged messages of all Raft groups on this node.
type replayWindow struct{ messages []replayed }

type replayed struct {
	shard ids.Shard
	last  uint64 // index of the message's last entry
	bytes int
	tick  int64 // at which it was sent
}

func (w *replayWindow) isFull() bool {
	bytes := 0
	for _, m := range w.messages {
		bytes += m.bytes
	}
	return bytes >= replayWindowBytes
}

// acknowledge frees the space in the flow-control window that is taken by the Raft append that m acknowledges. It
// ignores all other messages.
func (w *replayWindow) acknowledge(shard ids.Shard, m *pb.Message) {
	if m.Type == pb.MsgAppResp {
		w.messages = slices.DeleteFunc(w.messages, func(r replayed) bool { return r.shard == shard && r.last == m.Index })
	}
}

func (w *replayWindow) expire(now int64) {
	w.messages = slices.DeleteFunc(w.messages, func(r replayed) bool { return now-r.tick > replayTicks })
}

// windowedLog implements raft.Storage for one Raft group. It throttles reads of old log entries from disk, so that a
// member that is catching up cannot overload the node.
type windowedLog struct {
	*entryLog
	engine *Engine
}

// Entries returns the log entries in [from, to), up to maxSize bytes. It implements raft.Storage. As backpressure, it
// returns no entries if they must be read from disk while too many such entries are still unacknowledged.
func (l windowedLog) Entries(from, to, maxSize uint64) ([]pb.Entry, error) {
	if from <= l.cut.index || from > l.head.index {
		return l.entryLog.Entries(from, to, maxSize)
	}
	w := &l.engine.replay
	if w.isFull() {
		// This is safe because the entries have all been applied, so Raft reads them only to send them to a lagging member.
		// Raft tries again after the member's next response.
		return nil, nil
	}
	list, err := l.entryLog.Entries(from, to, min(maxSize, replayMessageBytes))
	if err != nil {
		return nil, l.asCompacted(err)
	}
	sent := replayed{shard: l.shard, tick: l.engine.ticks.Load()}
	for i := range list {
		sent.last = list[i].Index
		sent.bytes += size(&list[i])
	}
	w.messages = append(w.messages, sent)
	return list, nil
}

// Term returns the term of the log entry with the given index. If an old entry cannot be read from disk, it returns
// raft.ErrCompacted, so that Raft sends a snapshot instead. It implements raft.Storage.
func (l windowedLog) Term(index uint64) (uint64, error) {
	term, err := l.entryLog.Term(index)
	if err != nil && index > l.cut.index && index < l.head.index {
		return 0, l.asCompacted(err)
	}
	return term, err
}

// asCompacted logs a failure to read already applied log entries, and returns raft.ErrCompacted in its place. Raft
// would panic on the original error, whereas ErrCompacted makes it send a snapshot to the member that needs the
// entries.
func (l windowedLog) asCompacted(err error) error {
	l.engine.o.Log.Debug("cannot read retained log entries", "shard", int(l.shard), "error", err)
	return raft.ErrCompacted
}
