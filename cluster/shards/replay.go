package shards

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// Raft would send a returning member 8 MiB of every group's retained log at once. That would occupy the engine's
// goroutine on both nodes for seconds, and crowd heartbeats out of the queue between them. All groups of a node
// therefore share one small window for entries that come from disk. The transfer rate does not apply, because a
// member must be able to catch up faster than the devices write, and a majority may depend on it.
const (
	replayWindowBytes  = 512 << 10
	replayMessageBytes = 128 << 10
	replayTicks        = 5 // after which an unacknowledged message no longer occupies the window
)

// replayWindow tracks the messages with entries from disk that have not been acknowledged yet.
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

// acknowledge frees the room of the message to which m responds, if there is one.
func (w *replayWindow) acknowledge(shard ids.Shard, m *pb.Message) {
	if m.Type == pb.MsgAppResp {
		w.messages = slices.DeleteFunc(w.messages, func(r replayed) bool { return r.shard == shard && r.last == m.Index })
	}
}

func (w *replayWindow) expire(now int64) {
	w.messages = slices.DeleteFunc(w.messages, func(r replayed) bool { return now-r.tick > replayTicks })
}

// windowedLog is the log as Raft sees it.
type windowedLog struct {
	*entryLog
	engine *Engine
}

// Entries implements raft.Storage. While the window is full, it returns no entries from disk. Those have all been
// applied, so Raft reads them only to send them. It treats an empty result like a full window of its own, and tries
// again after the member's next response.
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

// Term implements raft.Storage.
func (l windowedLog) Term(index uint64) (uint64, error) {
	term, err := l.entryLog.Term(index)
	if err != nil && index > l.cut.index && index < l.head.index {
		return 0, l.asCompacted(err)
	}
	return term, err
}

// asCompacted hides a failed read of applied entries from Raft, which would panic. Raft then offers the state instead.
func (l windowedLog) asCompacted(err error) error {
	l.engine.o.Log.Debug("cannot read retained log entries", "shard", int(l.shard), "error", err)
	return raft.ErrCompacted
}
