package shards

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// These constants limit how fast a leader sends log entries from disk to members that are catching up. By itself, Raft
// would send a returning member 8 MiB of every group's log at once. That would block the engines on both nodes for
// seconds, and crowd out heartbeats. All groups of a node therefore share one small flow-control window.
//
// The rate limit for snapshots does not apply here, because a member must be able to catch up faster than the devices
// write, and a majority may depend on it.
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

// acknowledge removes from the window the append message that m acknowledges, so that more entries can be sent. It does
// nothing if m is not the response to such a message.
func (w *replayWindow) acknowledge(shard ids.Shard, m *pb.Message) {
	if m.Type == pb.MsgAppResp {
		w.messages = slices.DeleteFunc(w.messages, func(r replayed) bool { return r.shard == shard && r.last == m.Index })
	}
}

func (w *replayWindow) expire(now int64) {
	w.messages = slices.DeleteFunc(w.messages, func(r replayed) bool { return now-r.tick > replayTicks })
}

// windowedLog is the raft.Storage of a group. It wraps the group's entryLog, and throttles reads of old entries from
// disk with the engine's replayWindow.
type windowedLog struct {
	*entryLog
	engine *Engine
}

// Entries returns the log entries in [from, to), up to maxSize bytes. It implements raft.Storage.
//
// If the entries are only on disk and the replayWindow is full, it returns none. That is safe because such entries have
// all been applied, so Raft reads them only to send them to a lagging member. Raft treats the empty result as
// backpressure, and tries again after the member's next response.
func (l windowedLog) Entries(from, to, maxSize uint64) ([]pb.Entry, error) {
	if from <= l.cut.index || from > l.head.index {
		return l.entryLog.Entries(from, to, maxSize)
	}
	w := &l.engine.replay
	if w.isFull() {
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
