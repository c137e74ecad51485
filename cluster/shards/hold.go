package shards

import (
	"cmp"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A replica retains on disk the log entries that another member still needs, because that member is down, is slow
// or is copying the state. The leader determines the position after which entries are needed (group.needed), and
// announces it with each append and heartbeat. Its followers therefore retain the same entries, and any of them can
// take over. A replica that has just started retains all that it has, until it learns the position.
//
// Retention is limited by size, not by time. It never affects correctness: a member whose entries are gone copies
// the state instead.

// hold is a position after which a Raft leader retains its log, because a member is expected to need those entries. It
// applies until that member acknowledges a later entry.
type hold struct {
	index   uint64
	copying bool // the member is copying the state as of that entry
}

// holdFor makes the Raft leader retain all log entries after the last applied one for node n. That node is about to
// copy a snapshot, and will need the entries to catch up afterwards. On a follower, holdFor does nothing.
func (g *group) holdFor(n ids.Node) {
	if g.leads {
		g.holds[n] = hold{index: g.log.applied.index, copying: true}
	}
}

// holdForAll makes a newly elected leader retain its whole Raft log until it has learned how far each member's log
// reaches.
func (g *group) holdForAll() {
	clear(g.holds)
	for _, id := range slices.Concat(g.voters(), g.log.conf.Learners) {
		g.holds[ids.Node(id)] = hold{index: g.log.erased.index}
	}
}

// noteCopyProgress restarts the timeout of the snapshot that the leader has offered to the member n. It is called
// whenever n requests more data, so that the offer is not repeated during a long transfer.
func (g *group) noteCopyProgress(n ids.Node) {
	if _, asked := g.asked[n]; asked {
		g.asked[n] = 0
	}
}

// updateNeeded sets g.needed to the Raft log position of the slowest member, so that all later entries are retained. It
// must be called on the leader.
func (g *group) updateNeeded() {
	g.needed = g.log.last()
	if g.single() {
		return
	}
	g.node.WithProgress(func(id uint64, _ raft.ProgressType, p progress) {
		if p.Match >= g.log.head.index && p.State == stateReplicate {
			delete(g.holds, ids.Node(id)) // the member has caught up
		}
		// Ignore a member whose next entry is no longer on disk, because it needs a snapshot anyway.
		if has := max(p.Match, g.holds[ids.Node(id)].index); has >= g.log.erased.index {
			g.needed = min(g.needed, has)
		}
	})
}

// carriesNeeded reports whether m is a Raft append or heartbeat. A leader uses these messages to tell its followers how
// many log entries to retain for lagging members.
func carriesNeeded(m *pb.Message) bool { return m.Type == pb.MsgApp || m.Type == pb.MsgHeartbeat }

// announceNeeded adds to an outgoing Raft append or heartbeat the number of committed entries that lagging members
// still need. The receiving follower then retains those entries too. Other messages are left unchanged.
func (g *group) announceNeeded(m *pb.Message) {
	if carriesNeeded(m) && g.needed < m.Commit {
		// The number travels in RejectHint, which Raft does not use in these messages. That field
		// is always encoded, so it costs no extra bytes while no member lags.
		m.RejectHint = m.Commit - g.needed
	}
}

// learnNeeded records how much of its Raft log this follower must retain for lagging members. It reads the amount from
// the leader's append or heartbeat m. Messages from earlier terms are ignored.
func (g *group) learnNeeded(m *pb.Message) {
	if carriesNeeded(m) && m.Term >= g.log.hard.Term {
		g.needed = m.Commit - min(m.RejectHint, m.Commit)
	}
}

// limitRetainedLogs discards Raft log entries that are kept for lagging members if they take too much disk space. The
// affected members must then catch up from a snapshot. It runs once per tick.
func (e *Engine) limitRetainedLogs() {
	var retaining []*group
	var total int64
	for _, g := range e.list {
		maps.DeleteFunc(g.holds, func(n ids.Node, _ hold) bool { return !g.leads || !g.isMember(n) })
		if g.log.stored > 0 && !g.away {
			retaining = append(retaining, g)
			total += int64(g.log.stored)
		}
	}
	slices.SortStableFunc(retaining, func(a, b *group) int { return cmp.Compare(b.log.stored, a.log.stored) })
	for _, g := range retaining {
		// The largest logs are checked first. The limit is lower while the total exceeds the spare disk space.
		limit := g.retentionLimit(total > e.o.SpareBytes())
		if g.log.stored <= limit {
			continue
		}
		if g.leads {
			e.o.Log.Warn("discarded the log entries that were kept for an absent or slow node, which will have to compare and copy the shard",
				"shard", int(g.shard), "bytes", g.log.stored, "most", limit, "lowSpace", limit < e.o.HoldBytes)
		}
		total -= int64(g.log.stored)
		maps.DeleteFunc(g.holds, func(_ ids.Node, h hold) bool { return h.index < g.log.head.index })
		g.eraseLog(g.log.head)
	}
	e.retained.Store(total)
}

// retentionLimit returns how many bytes of Raft log this replica may retain for lagging members. The normal limit is
// Options.HoldBytes. When disk space is short, a leader keeps only enough for brief outages, and a follower keeps
// nothing.
func (g *group) retentionLimit(shortOfSpace bool) int {
	o := &g.engine.o
	copying := false
	for _, h := range g.holds {
		copying = copying || h.copying
	}
	// During a snapshot transfer the normal limit applies until the disk is full, because the transfer may be the only
	// way to move data off this node.
	switch {
	case (copying || !shortOfSpace) && o.Storage.Refuses(g.shard, someWrite) == nil:
		return o.HoldBytes
	case g.leads:
		return o.LogBytes
	}
	return 0
}

// someWrite is a sample batch with which to ask the storage whether it still accepts log writes.
var someWrite = func() *wire.Batch {
	b := new(wire.Batch)
	b.Put(wire.ClassLog, nil, nil)
	return b
}()

// segment is a run of log entries that are only on disk. Such entries are deleted in whole segments, so that their
// size is known without reading them.
type segment struct {
	last  mark
	bytes int
}

const segmentBytes = 1 << 20

// retain records the position and size of a Raft log entry that is evicted from memory but stays on disk.
func (l *entryLog) retain(e *pb.Entry) {
	if n := len(l.segments); n == 0 || l.segments[n-1].bytes >= segmentBytes {
		l.segments = append(l.segments, segment{})
	}
	s := &l.segments[len(l.segments)-1]
	s.last = mark{e.Index, e.Term}
	s.bytes += size(e)
	l.stored += size(e)
}

// erasableUpTo rounds the given Raft log index down to a position up to which the log on disk can be deleted. Rounding
// is needed because entries that have been evicted from memory are deleted only in whole segments.
func (l *entryLog) erasableUpTo(index uint64) mark {
	if index > l.head.index {
		return mark{index, l.entries[index-l.head.index-1].Term}
	}
	m := l.erased
	for _, s := range l.segments {
		if s.last.index > index {
			break
		}
		m = s.last
	}
	return m
}
