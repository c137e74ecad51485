package backup

import (
	"context"
	"encoding/binary"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// Each backup starts by writing a mark into the cluster's data, and the backup's manifest contains the
// newest mark. Data that lacks this mark is older than the backup, or derives from an older copy.

// markPrefix is the key prefix of backup marks, the timestamps that each backup writes into the cluster's
// data when it starts. The 8-byte timestamp follows the prefix. The record is of wire.ClassMeta and has an
// empty value.
const markPrefix = "backup/"

// markTimeout is how long a starting backup waits for the commit of its timestamp record (see Tracker.Mark).
const markTimeout = 3 * time.Second

func markKey(mark int64) []byte {
	return binary.BigEndian.AppendUint64([]byte(markPrefix), uint64(mark))
}

var markBackup = system.NewMethod("markBackup", owner.Again,
	func(s *Tracker, ctx context.Context, at owner.Here, _ *access.Principal, _ *owner.Nothing) (mark int64, err error) {
		err = s.group.Turn(ctx, at, nil, func(c *system.Change) error {
			mark = c.Now.UnixMilli()
			c.Batch.Put(wire.ClassMeta, markKey(mark), nil)
			return nil
		})
		return mark, err
	})

// Mark writes a timestamp (a backup mark) into the cluster's data at the start of a backup, and returns it.
// Data that lacks the mark can later be recognized as older than the backup.
//
// If the write fails, Mark returns the newest existing mark instead, because a cluster that accepts no writes
// must still be backed up.
func (s *Tracker) Mark(ctx context.Context) (mark int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	if mark, err := markBackup.Call(ctx, s, nil, owner.Nothing{}); err == nil {
		return mark, nil
	}
	err = s.group.Scan(wire.ClassMeta, []byte(markPrefix), nil, true, func(key, _ []byte) (bool, error) {
		f := wire.NewFields(key[len(markPrefix):])
		mark = int64(f.Uint64())
		return false, f.Err()
	})
	return mark, err
}

// Has reports whether this node's data contains the given backup mark, a timestamp that Tracker.Mark wrote to
// the system group at the start of a backup.
func (s *Tracker) Has(mark int64) (bool, error) {
	_, found, err := s.group.Get(wire.ClassMeta, markKey(mark))
	return found, err
}
