package backup

import (
	"encoding/binary"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/core/system"
)

// beganKey is the key of the wire.ClassMeta record with the time at which the last successful backup began. The value is a
// version byte followed by the time. The record exists from format level 8 on.
var beganKey = []byte("backup began")

// Began returns when the last successful backup began, or the zero time. That backup contains everything that was
// stored before then.
func (s *Tracker) Began() (time.Time, error) {
	value, found, err := s.group.Get(wire.ClassMeta, beganKey)
	if err != nil || !found {
		return time.Time{}, err
	}
	return parseTime(value, "start")
}

// putBegan records the start of a backup that has just succeeded. The argument mark is the backup's mark, or 0 if the
// client has not named it.
func (s *Tracker) putBegan(c *system.Change, mark int64) (err error) {
	if mark == 0 {
		mark, err = s.firstMarkSinceLastBackup()
	}
	if err != nil {
		return err
	}
	isKnown, err := s.Has(mark)
	if isKnown {
		c.Batch.Put(wire.ClassMeta, beganKey, wire.AppendTime([]byte{version}, time.UnixMilli(mark)))
	}
	return err
}

// firstMarkSinceLastBackup returns the mark of the oldest backup that has begun since the last success, or 0. Any of these
// backups may be the one that has succeeded, so it is safe to assume only what the oldest one contains.
func (s *Tracker) firstMarkSinceLastBackup() (first int64, err error) {
	saved, err := s.Time()
	if err != nil {
		return 0, err
	}
	err = s.group.Scan(wire.ClassMeta, []byte(markPrefix), nil, true, func(key, _ []byte) (bool, error) {
		mark := int64(binary.BigEndian.Uint64(key[len(markPrefix):]))
		if mark < saved.UnixMilli() {
			return false, nil
		}
		first = mark
		return true, nil
	})
	return first, err
}
