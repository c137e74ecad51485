package backup

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// A forced recovery can roll back a single shard, which the cluster-wide backup marks of a History do not reveal.
// A backup therefore also stores its mark, the number that identifies it, in each device shard. The
// system group gets the mark last, and only if all other shards have it. If the system group has a mark that a shard
// lacks, that shard must have lost data.

// shardMarks holds the numbers that identify the current and the previous backup, or 0 for none. Each backup stores its
// number in every shard, so a shard that lacks the previous number has been rolled back.
type shardMarks struct {
	Own      int64 `json:"own,omitempty"`      // to store in the shard
	Required int64 `json:"required,omitempty"` // which the shard must already have
}

// markedAnswer is a node's response to a snapshot request if it has stored the backup's identifying number in the shard
// before taking the snapshot.
const markedAnswer = "marked"

func shardMarkKey(mark int64) []byte {
	return binary.BigEndian.AppendUint64([]byte("backed up "), uint64(mark))
}

func (s *Service) hasShardMark(shard ids.Shard, mark int64) (bool, error) {
	_, found, err := s.o.Store.Get(shard, wire.ClassMeta, shardMarkKey(mark), nil)
	return found, err
}

// requireShardMark returns api.ErrConflict if the shard has been rolled back to a state before an earlier backup.
// The argument mark is the number that this backup stored in the shard, or 0 to skip the check.
func (s *Service) requireShardMark(shard ids.Shard, mark int64) error {
	if found, err := s.hasShardMark(shard, mark); mark == 0 || found || err != nil {
		return err
	}
	return api.Refuse(api.ErrConflict, "The destination already has a backup that is newer than the data from which shard %s "+
		"was recovered. If data is missing, restore that backup. Otherwise specify another destination.", api.ShardName(shard))
}

// marksFor returns the numbers that identify the current and the previous backup, for use in a shard's snapshot
// request. For the system shard, it returns zeros if any shard has failed to store the current number.
func (r *run) marksFor(shard ids.Shard) shardMarks {
	if shard == ids.System && r.hasUnmarkedShard.Load() {
		// The next backup would otherwise conclude that the shard without the mark has lost data.
		return shardMarks{}
	}
	return r.marks
}
