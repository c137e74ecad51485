package backup

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/backend"
)

// A forced recovery can roll back a single shard, which the cluster-wide backup marks of a History do not reveal. From
// format level 6 on, a backup therefore also stores its mark, the number that identifies it, in each device shard. The
// system group gets the mark last, and only if all other shards have it. If the system group has a mark that a shard
// lacks, that shard must have lost data.

// shardMarks holds the identifying numbers (marks) of the current and the previous backup, which accompany the request
// for a shard's snapshot. They serve to detect a shard that was rolled back between the two. 0 means no mark.
type shardMarks struct {
	Own      int64 `json:"own,omitempty"`      // to store in the shard
	Required int64 `json:"required,omitempty"` // which the shard must already have
}

// markedAnswer is the response to a backup's "open" step if the shard has stored the backup's mark (shardMarks.Own)
// before the snapshot was taken.
const markedAnswer = "marked"

func shardMarkKey(mark int64) []byte {
	return binary.BigEndian.AppendUint64([]byte("backed up "), uint64(mark))
}

func (s *Service) hasShardMark(shard ids.Shard, mark int64) (bool, error) {
	_, found, err := s.o.Store.Get(shard, wire.ClassMeta, shardMarkKey(mark), nil)
	return found, err
}

// requireShardMark checks that the shard still has the mark that an earlier backup stored in it. If not, the shard was
// rolled back to a state before that backup, and the result is backend.ErrConflict. A mark of 0 is not required.
func (s *Service) requireShardMark(shard ids.Shard, mark int64) error {
	if found, err := s.hasShardMark(shard, mark); mark == 0 || found || err != nil {
		return err
	}
	return backend.Refuse(backend.ErrConflict, "The destination already has a backup that is newer than the data from which shard %s "+
		"was recovered. If data is missing, restore that backup. Otherwise specify another destination.", backend.ShardName(shard))
}

// marksFor returns the backup marks to send with the request for a shard's snapshot. The system group gets none if any
// shard has failed to store this backup's mark, because the next backup would otherwise conclude that this shard has
// lost data.
func (r *run) marksFor(shard ids.Shard) shardMarks {
	if shard == ids.System && r.hasUnmarkedShard.Load() {
		return shardMarks{}
	}
	return r.marks
}
