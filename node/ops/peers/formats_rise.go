package peers

import (
	"fmt"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Rise is the stored state of the automatic upgrade of a cluster's data format level. It records a newer
// level that all nodes can read, and the time since which they have been able to. A cluster that the first
// release created has no such record, so an operator must raise its level.
//
// The record is stored in the system group (wire.ClassMeta, key "rise") with the layout version(1) level(1)
// since(time).
type Rise struct {
	Level format.Level // the newer level that all nodes can read; 0 if there is none
	Since time.Time
}

var riseKey = []byte("rise")

// FoundLevel initializes the data format records of a newly founded cluster, by adding them to a batch of the
// system Raft group. It sets the cluster's format level to the argument newest, and stores an empty [Rise]
// record, which enables automatic upgrades of the level.
func FoundLevel(b *wire.Batch, newest format.Level) {
	RaiseLevel(b, newest)
	Rise{}.Put(b)
}

// Put adds a write to b that stores r, the state of the automatic format upgrade. The batch must be for the
// system Raft group.
func (r Rise) Put(b *wire.Batch) {
	b.Put(wire.ClassMeta, riseKey, wire.AppendTime([]byte{recordVersion, byte(r.Level)}, r.Since))
}

// Rise reads the stored state of the cluster's automatic data format upgrade. The result byItself is false if
// no such state exists, which means that an operator must raise the format level.
func (f *Formats) Rise() (r Rise, byItself bool, err error) {
	value, found, err := f.state.Get(ids.System, wire.ClassMeta, riseKey, nil)
	if err != nil || !found {
		return Rise{}, false, err
	}
	fields := wire.NewFields(value)
	version := fields.Byte()
	r = Rise{format.Level(fields.Byte()), fields.Time()}
	if fields.Err() != nil || version != recordVersion {
		return Rise{}, false, fmt.Errorf("the stored record that schedules the automatic finalization of an upgrade is malformed (%x)", value)
	}
	return r, true, nil
}

// Next advances the timer of the automatic data format upgrade, and returns the record to store. The argument
// level is the newest format level that all nodes can read, or 0 if the cluster already uses that level. The
// argument after is how long all nodes must have been able to read it; 0 disables the upgrade. The result due
// reports whether that waiting time is over.
func (r Rise) Next(now time.Time, level format.Level, after time.Duration) (next Rise, due bool) {
	switch {
	case level == 0:
		return Rise{}, false
	case r.Level != level || now.Before(r.Since): // the second condition means that a clock was set back
		return Rise{level, now.Truncate(time.Millisecond)}, false
	}
	return r, after > 0 && now.Sub(r.Since) >= after
}
