package shards

import (
	"bytes"
	"cmp"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Dissolve deletes the Raft log and metadata of a stored replica, so that a new Raft group can be created from its
// data. It first applies the remaining log entries, which may hold acknowledged writes. The log and metadata may be
// incomplete. No Engine may have the replica open.
func Dissolve(s Storage, shard ids.Shard) error {
	err := resumeInstall(s, shard)
	if err != nil {
		return err
	}
	l, _, err := readReplica(s, shard)
	if err != nil {
		return err
	}
	applied := cmp.Or(l, new(entryLog)).applied
	var rest []pb.Entry // from the last one backwards
	err = s.Scan(shard, wire.ClassLog, logKey(applied.index+1), nil, true, func(key, value []byte) bool {
		f := wire.NewFields(key)
		e, err := parseEntry(f.Uint64(), value)
		// Stop at a gap in the log. The entries before the gap could undo later writes.
		if err != nil || len(rest) > 0 && e.Index != rest[len(rest)-1].Index-1 {
			return false
		}
		rest = append(rest, e)
		return true
	})
	if err != nil {
		return err
	}
	b := new(wire.Batch)
	for _, e := range slices.Backward(rest) {
		data, isBatch := bytes.CutPrefix(e.Data, []byte{entryBatch})
		if e.Type != pb.EntryNormal || !isBatch {
			continue
		}
		writes, err := wire.ParseBatch(data)
		if err != nil {
			return wrapShard(shard, err)
		}
		b.Append(writes)
	}
	for _, class := range []wire.Class{wire.ClassLog, wire.ClassRaft, wire.ClassJournal} { // the journal refers to the log
		b.DeleteRange(class, nil, nil)
	}
	return s.Commit([]wire.ShardBatch{{Shard: shard, Batch: b}}, false)
}
