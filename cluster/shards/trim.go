package shards

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"dormouse/codec/wire"
)

// These divisors control the trimming of the Raft log on disk. When the log reaches Options.LogBytes/eraseShare bytes,
// it is trimmed to Options.LogBytes/tailShare bytes.
const (
	eraseShare = 128
	tailShare  = 512
)

// maxPointDeletions is the number of log entries up to which they are deleted one by one. A range deletion slows down
// the storage's later reads, and makes it store its waiting writes before the next entry of the log.
const maxPointDeletions = 512

// trimLog discards a group's old Raft log entries from memory and from disk. Some recent entries stay in memory for
// lagging members. Entries that another member still needs stay on disk.
func (e *Engine) trimLog(g *group) {
	l := g.log
	most := e.o.LogBytes
	least := most / 16 // keep more on a follower or a new leader, which does not know who lags
	if g.serving || g.single() {
		least = most / 64
	}
	cut := l.head
	if l.bytes >= 2*least {
		cut = g.trimPoint(l.head, l.bytes-least)
	}
	// The disk normally retains fewer entries than memory, because entries that are deleted while still in the storage's
	// memtable never have to be written to a table. For the entries that other members need, see hold.go.
	erase := cut
	if onDisk := l.bytes - l.erasedBytes; onDisk >= most/eraseShare && g.needed > later(l.head, l.erased).index {
		erase = later(cut, g.trimPoint(later(l.head, l.erased), onDisk-most/tailShare))
	}
	if erase.index > g.needed {
		erase = l.erasableUpTo(g.needed)
	}
	g.eraseLog(erase)
	l.unload(cut)
}

func later(a, b mark) mark {
	if b.index > a.index {
		return b
	}
	return a
}

// trimPoint returns the position up to which the Raft log can be trimmed to free the given number of bytes, counting
// from the given position. It stops early at entries that must be kept, such as those not yet applied.
func (g *group) trimPoint(from mark, bytes int) mark {
	l := g.log
	to := l.applied.index
	// While its log is small enough, a leader keeps the entries that a responding member can still get from memory.
	if g.leads && l.bytes < g.engine.o.LogBytes {
		g.node.WithProgress(func(id uint64, _ raft.ProgressType, pr progress) {
			unknown := pr.Match == 0 && pr.State == tracker.StateProbe
			if id != uint64(g.engine.o.Self) && g.silentMembers[id] <= maxSilentTicks && (unknown || pr.Match >= l.head.index) {
				to = min(to, pr.Match)
			}
		})
	}
	for bytes > 0 && from.index < to {
		e := &l.entries[from.index-l.head.index]
		from = mark{e.Index, e.Term}
		bytes -= size(e)
	}
	return from
}

// eraseLog queues the deletion of the Raft log entries up to the position m. The deletion follows the
// changes of all applied entries, so a crash cannot lose an entry whose changes have not been stored.
func (g *group) eraseLog(m mark) {
	if m.index <= g.log.erased.index {
		return
	}
	g.keep()
	b := g.pending()
	b.Put(wire.ClassRaft, keyCut, m.append(nil))
	first := g.log.erased.index + 1
	if m.index-first < maxPointDeletions {
		for index := first; index <= m.index; index++ {
			b.Delete(wire.ClassLog, logKey(index))
		}
	} else {
		b.DeleteRange(wire.ClassLog, logKey(first), logKey(m.index+1))
	}
	g.log.eraseTo(m)
}
