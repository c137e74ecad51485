package shards

import (
	"cmp"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/format"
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

// hold makes a Raft leader retain the log entries after index for a member that is expected to need them. It applies
// until the member acknowledges a later entry.
type hold struct {
	index   uint64
	copying bool // the member is copying the state as of that entry
}

// holdFor makes the leader retain the log entries after the current applied index for the member n, which is about to
// copy a snapshot and will need these entries to catch up. It does nothing on a follower.
func (g *group) holdFor(n ids.Node) {
	if g.leads {
		g.holds[n] = hold{index: g.log.applied.index, copying: true}
	}
}

// holdForAll makes a newly elected leader retain its whole Raft log until it has learned how far each member's log
// reaches.
func (g *group) holdForAll() {
	clear(g.holds)
	for _, id := range slices.Concat(g.log.conf.Voters, g.log.conf.Learners) {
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

// updateNeeded sets g.needed to the log position of the slowest member, so that all later entries are retained. It
// ignores members whose next entry is no longer on disk, because they need a snapshot anyway. It must be called on the
// leader.
func (g *group) updateNeeded() {
	g.needed = g.log.last()
	if g.single() {
		return
	}
	g.node.WithProgress(func(id uint64, _ raft.ProgressType, p progress) {
		if p.Match >= g.log.head.index && p.State == stateReplicate {
			delete(g.holds, ids.Node(id)) // the member has caught up
		}
		if has := max(p.Match, g.holds[ids.Node(id)].index); has >= g.log.erased.index {
			g.needed = min(g.needed, has)
		}
	})
}

// carriesNeeded reports whether m is an append or a heartbeat, the messages with which a leader tells its followers how
// many committed entries to retain for lagging members. The number is carried in the field RejectHint, which Raft does
// not use in these messages. That field is always encoded, so it costs no extra bytes while no member lags.
func carriesNeeded(m *pb.Message) bool { return m.Type == pb.MsgApp || m.Type == pb.MsgHeartbeat }

// announceNeeded stores in an outgoing append or heartbeat how many committed entries a lagging member still needs, so
// that the followers retain them too. It does nothing for other messages, or below format level 6.
func (g *group) announceNeeded(m *pb.Message) {
	if carriesNeeded(m) && g.needed < m.Commit && g.engine.o.Level() >= format.Sixth {
		m.RejectHint = m.Commit - g.needed
	}
}

// learnNeeded updates g.needed, the index after which this follower must retain its log for lagging members, from an
// append or heartbeat of the leader. It ignores messages from earlier terms.
func (g *group) learnNeeded(m *pb.Message) {
	if carriesNeeded(m) && m.Term >= g.log.hard.Term {
		g.needed = m.Commit - min(m.RejectHint, m.Commit)
	}
}

// limitRetainedLogs limits the disk space of the Raft log entries that are retained for lagging members. It discards a
// group's retained entries if they exceed the group's retentionLimit, which is lower while the total exceeds
// Options.SpareBytes. The largest logs are checked first. It runs once per tick.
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

// retentionLimit returns how many bytes of Raft log this replica may retain for lagging members, which is normally
// Options.HoldBytes. When disk space is short, a follower retains nothing, and a leader retains Options.LogBytes to
// cover brief outages. During a snapshot transfer the normal limit applies until the disk is full, because the transfer
// may be the only way to move data off this node.
func (g *group) retentionLimit(shortOfSpace bool) int {
	o := &g.engine.o
	copying := false
	for _, h := range g.holds {
		copying = copying || h.copying
	}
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

// retain records that the log entry e is evicted from memory but stays on disk. It adds the entry's size to the last
// segment, or to a new one if that segment is full.
func (l *entryLog) retain(e *pb.Entry) {
	if n := len(l.segments); n == 0 || l.segments[n-1].bytes >= segmentBytes {
		l.segments = append(l.segments, segment{})
	}
	s := &l.segments[len(l.segments)-1]
	s.last = mark{e.Index, e.Term}
	s.bytes += size(e)
	l.stored += size(e)
}

// erasableUpTo returns the highest position at or before index up to which the Raft log on disk can be deleted. Entries
// that are no longer in memory are deleted only in whole segments, so for these it rounds down to the end of a segment.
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
