package shards

import (
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// entryLog is what raft reads of a replica (raft.Storage): each entry is in the
// storage, in memory or in both. What is in the storage is written by the
// engine, and taken over here when that write is queued. Raft itself knows which entries are not synced yet.
//
//	cut ─── on the disk alone ─── head ─── entries ─── last
//
// cut and head differ while entries are retained for another member (see hold.go). Otherwise the first
// entries may be in memory alone, up to erased.
type entryLog struct {
	hard    pb.HardState
	conf    pb.ConfState // of the applied entry
	confs   int          // how often that was replaced
	cut     mark         // of the entry before the first; {0, 0} in a replica that has nothing yet
	head    mark         // of the entry before the first in memory
	entries []pb.Entry
	bytes   int  // of the entries' data
	stored  int  // of those on the disk alone
	applied mark // what a snapshot would have

	erased      mark // of the entry before the first on the disk; never before cut
	erasedBytes int  // of the entries in memory alone

	segments []segment // of the entries on the disk alone

	history  history
	diverged Divergence

	storage Storage
	shard   ids.Shard
}

// size is what an entry counts for in bytes.
func size(e *pb.Entry) int { return len(e.Data) + 64 }

func (l *entryLog) last() uint64 { return l.head.index + uint64(len(l.entries)) }

// InitialState implements raft.Storage.
func (l *entryLog) InitialState() (pb.HardState, pb.ConfState, error) { return l.hard, l.conf, nil }

// FirstIndex implements raft.Storage.
func (l *entryLog) FirstIndex() (uint64, error) { return l.cut.index + 1, nil }

// LastIndex implements raft.Storage.
func (l *entryLog) LastIndex() (uint64, error) { return l.last(), nil }

// Term implements raft.Storage.
func (l *entryLog) Term(index uint64) (uint64, error) {
	switch {
	case index < l.cut.index:
		return 0, raft.ErrCompacted
	case index == l.cut.index:
		return l.cut.term, nil
	case index == l.head.index:
		return l.head.term, nil
	case index > l.last():
		return 0, raft.ErrUnavailable
	case index < l.head.index:
		list, err := l.read(index, index+1, 0)
		if err != nil {
			return 0, err
		}
		return list[0].Term, nil
	}
	return l.entries[index-l.head.index-1].Term, nil
}

// Entries implements raft.Storage.
func (l *entryLog) Entries(from, to, maxSize uint64) ([]pb.Entry, error) {
	if from <= l.cut.index {
		return nil, raft.ErrCompacted
	}
	if to > l.last()+1 {
		return nil, raft.ErrUnavailable
	}
	if from <= l.head.index { // raft asks again for what is behind
		return l.read(from, min(to, l.head.index+1), maxSize)
	}
	list := l.entries[from-l.head.index-1 : to-l.head.index-1]
	var total uint64
	for i := range list {
		total += uint64(list[i].Size())
		if i > 0 && total > maxSize {
			return list[:i:i], nil
		}
	}
	return list[:len(list):len(list)], nil
}

// read is Entries for those on the disk alone.
func (l *entryLog) read(from, to, maxSize uint64) (list []pb.Entry, err error) {
	var total uint64
	bad := error(nil)
	err = l.storage.Scan(l.shard, wire.ClassLog, logKey(from), logKey(to), false, func(key, value []byte) bool {
		next := from + uint64(len(list))
		var e pb.Entry
		if e, bad = parseEntry(next, value); bad == nil && string(key) != string(logKey(next)) {
			bad = fmt.Errorf("%w: found log entry %x where entry %d was expected", errRecord, key, next)
		}
		total += uint64(e.Size())
		if bad != nil || len(list) > 0 && total > maxSize {
			return false
		}
		list = append(list, e)
		return true
	})
	if err = errors.Join(err, bad); err == nil && len(list) == 0 {
		err = fmt.Errorf("%w: Raft log entry %d is missing", errRecord, from)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the log of shard %d: %w", l.shard, err)
	}
	return list, nil
}

// Snapshot implements raft.Storage: it names the state, and carries none of it.
// Who is sent it comes for the state itself (see fetch.go).
func (l *entryLog) Snapshot() (pb.Snapshot, error) {
	if l.applied.index == 0 {
		return pb.Snapshot{}, raft.ErrSnapshotTemporarilyUnavailable
	}
	return pb.Snapshot{Metadata: pb.SnapshotMetadata{ConfState: l.conf, Index: l.applied.index, Term: l.applied.term}}, nil
}

// write adds to b what appending these entries is in the storage.
func (l *entryLog) write(b *wire.Batch, entries []pb.Entry, scratch []byte) []byte {
	for i := range entries {
		scratch = appendEntry(scratch[:0], &entries[i])
		b.Put(wire.ClassLog, logKey(entries[i].Index), scratch)
	}
	if n := len(entries); n > 0 && entries[n-1].Index < l.last() {
		b.DeleteRange(wire.ClassLog, logKey(entries[n-1].Index+1), logKey(l.last()+1))
	}
	return scratch
}

// append takes over entries that are in the storage, or on their way there; those that they replace go.
func (l *entryLog) append(entries []pb.Entry) {
	if len(entries) == 0 {
		return
	}
	keep := int(entries[0].Index - l.head.index - 1)
	for i := keep; i < len(l.entries); i++ {
		l.bytes -= size(&l.entries[i])
	}
	if keep < len(l.entries) { // raft may hold what is replaced
		l.entries = l.entries[:keep:keep]
	}
	l.entries = append(l.entries, entries...)
	for i := range entries {
		l.bytes += size(&entries[i])
	}
}

// unload takes the entries up to one that was applied out of memory. Those on the disk stay in the log.
func (l *entryLog) unload(m mark) {
	n := int(m.index - l.head.index)
	if n == 0 {
		return
	}
	for i := range n {
		e := &l.entries[i]
		if l.bytes -= size(e); e.Index > l.erased.index {
			l.retain(e)
		} else {
			l.cut, l.erasedBytes = mark{e.Index, e.Term}, l.erasedBytes-size(e)
		}
	}
	l.entries = append([]pb.Entry(nil), l.entries[n:]...) // to free the others
	l.head = m
}

// eraseTo notes that the disk has no entries up to m, which is in memory or ends a segment.
func (l *entryLog) eraseTo(m mark) {
	for len(l.segments) > 0 && l.segments[0].last.index <= m.index {
		l.cut, l.stored, l.segments = l.segments[0].last, l.stored-l.segments[0].bytes, l.segments[1:]
	}
	for i := max(l.erased.index, l.head.index); i < m.index; i++ {
		l.erasedBytes += size(&l.entries[i-l.head.index])
	}
	l.erased = m
}

// setConf takes over who is in the group.
func (l *entryLog) setConf(c pb.ConfState) {
	l.conf = c
	l.confs++
}

// restore begins anew behind a snapshot.
func (l *entryLog) restore(m mark, c pb.ConfState) {
	l.cut, l.head, l.applied, l.entries, l.bytes, l.stored = m, m, m, nil, 0, 0
	l.erased, l.erasedBytes, l.segments = m, 0, nil
	l.history, l.diverged = nil, 0
	l.setConf(c)
}

// readReplica reads the records of a replica, without its entries.
func readReplica(s Storage, shard ids.Shard) (l *entryLog, found bool, err error) {
	l = &entryLog{storage: s, shard: shard}
	read := func(key []byte, take func([]byte) error) {
		var value []byte
		var some bool
		if err == nil {
			value, some, err = s.Get(shard, wire.ClassRaft, key, nil)
		}
		if err == nil && some {
			found = true
			err = take(value)
		}
	}
	read(keyHard, func(b []byte) (err error) { l.hard, err = parseHard(b); return err })
	read(keyConf, func(b []byte) (err error) { l.conf, err = parseConf(b); return err })
	read(keyCut, func(b []byte) (err error) { l.cut, err = parseMark(b); return err })
	read(keyApplied, func(b []byte) (err error) { l.applied, err = parseMark(b); return err })
	read(keyHistory, func(b []byte) (err error) { l.history, err = parseHistory(b); return err })
	read(keyDiverged, func(b []byte) (err error) { l.diverged, err = parseDivergence(b); return err })
	if err != nil || !found {
		return nil, false, wrapShard(shard, err)
	}
	l.head, l.erased = l.cut, l.cut
	if l.applied.index < l.cut.index {
		l.applied = l.cut
	}
	return l, true, nil
}

// readLog reads a replica, and of what it has applied no more than an eighth of so many
// bytes into memory. found is false where the storage has none.
func readLog(s Storage, shard ids.Shard, most int) (l *entryLog, found bool, err error) {
	if l, found, err = readReplica(s, shard); !found {
		return nil, false, err
	}
	var bad error
	err = s.Scan(shard, wire.ClassLog, logKey(l.cut.index+1), nil, false, func(key, value []byte) bool {
		var e pb.Entry
		if len(key) != 8 {
			bad = errRecord
			return false
		}
		if e, bad = parseEntry(l.last()+1, value); bad != nil || string(key) != string(logKey(e.Index)) {
			bad = fmt.Errorf("%w: the Raft log is not consecutive, because entry %x follows entry %d", errRecord, key, l.last())
			return false
		}
		l.append([]pb.Entry{e})
		if l.bytes > most/8 && e.Index <= l.applied.index {
			l.unload(mark{e.Index, e.Term})
		}
		return true
	})
	if err == nil {
		err = bad
	}
	// Only term and vote are promises; how far the group had got is known anew soon.
	l.hard.Commit = max(l.hard.Commit, l.applied.index)
	return l, true, wrapShard(shard, err)
}

func wrapShard(shard ids.Shard, err error) error {
	if err != nil {
		return fmt.Errorf("cannot read the replica of shard %d: %w", shard, err)
	}
	return nil
}
