package history

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// The functions in this file read only committed data. The caller must ensure that no write for the
// device and no step of the packer is uncommitted, and that none starts before the deletion is
// committed.

// tenantKey returns the common prefix of the keys of all of a tenant's data.
func tenantKey(t series.Tenant) []byte { return binary.BigEndian.AppendUint16(nil, uint16(t)) }

// DropAll writes to b the deletion of all measurements, events and alarms that the tenant has stored
// for the device, and resets the recorder.
func (r *Recorder) DropAll(b *wire.Batch) error {
	if err := r.logOpenAlarmsDeleted(b); err != nil {
		return err
	}
	p := &r.place
	for _, class := range timeClasses {
		for bucket, err := range p.buckets(class) {
			if err == nil {
				from, to := p.bucketRange(bucket)
				err = p.dropRange(class, from, to, b)
			}
			if err != nil {
				return err
			}
		}
	}
	for _, class := range []wire.Class{wire.ClassAlarm, wire.ClassShape} {
		if err := p.dropRange(class, p.prefix(), wire.PrefixEnd(p.prefix()), b); err != nil {
			return err
		}
	}
	*r = Recorder{place: r.place, packer: r.packer, guard: r.guard, keeper: r.keeper, log: r.log, mark: Mark{Checked: r.mark.Checked}}
	return nil
}

// fewKeys is the largest number of keys that are deleted individually rather than as a range. Each
// range deletion slows down later reads of the store, and a whole fleet may be deleted device by
// device.
const fewKeys = 32

// dropRange writes to b the deletion of the records of the class in the key range [from, to). It writes
// nothing if the range is empty.
func (p *Place) dropRange(class wire.Class, from, to []byte, b *wire.Batch) error {
	var keys [][]byte
	err := p.State.Scan(p.Shard, class, from, to, false, func(key, _ []byte) bool {
		keys = append(keys, bytes.Clone(key))
		return len(keys) <= fewKeys
	})
	if err != nil {
		return fmt.Errorf("cannot delete the stored records of type %c for device %s: %w", class, p.Device, err)
	}
	if len(keys) > fewKeys {
		b.DeleteRange(class, from, to)
		return nil
	}
	for _, key := range keys {
		b.Delete(class, key)
	}
	return nil
}

// tenantClasses lists the record classes whose keys begin with the tenant's number.
var tenantClasses = append([]wire.Class{wire.ClassAlarm, wire.ClassShape}, timeClasses...)

// HasData reports whether the tenant has any measurement, event, alarm or series definition in the shard.
func (a *Everyone) HasData() (bool, error) {
	from := tenantKey(a.Tenant)
	for _, class := range tenantClasses {
		if key, err := firstKey(a.State, a.Shard, class, from, wire.PrefixEnd(from)); err != nil || key != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// DropAll writes to b the deletion of all of the tenant's history in the shard. The tenant keeps its
// number in the shard.
func (a *Everyone) DropAll(b *wire.Batch) {
	from := tenantKey(a.Tenant)
	for _, class := range tenantClasses {
		b.DeleteRange(class, from, wire.PrefixEnd(from))
	}
}
