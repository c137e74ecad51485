package history

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// The functions of this file read what is committed. Their caller sees to it that no write of
// the device and no step of the packer is in flight, and that none follows before the commit.

// tenantKey begins all keys of a tenant's data.
func tenantKey(t series.Tenant) []byte { return binary.BigEndian.AppendUint16(nil, uint16(t)) }

// DropAll deletes all measurements, events and alarms that the tenant has of the device.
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
	*r = Recorder{place: r.place, packer: r.packer, log: r.log, mark: Mark{Checked: r.mark.Checked}}
	return nil
}

// fewKeys is up to how many keys are deleted one by one. Each deleted range slows later reads
// of the store, and a fleet may be deleted device by device.
const fewKeys = 32

// dropRange deletes the records of a range. Where there are none it writes nothing.
func (p *Place) dropRange(class wire.Class, from, to []byte, b *wire.Batch) error {
	var keys [][]byte
	err := p.State.Scan(p.Shard, class, from, to, false, func(key, _ []byte) bool {
		keys = append(keys, bytes.Clone(key))
		return len(keys) <= fewKeys
	})
	if err != nil {
		return fmt.Errorf("history: delete %c records of device %s: %w", class, p.Device, err)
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

// tenantClasses have keys that begin with the tenant.
var tenantClasses = append([]wire.Class{wire.ClassAlarm, wire.ClassShape}, timeClasses...)

// HasData reports that the tenant has any record in the shard.
func (a *Everyone) HasData() (bool, error) {
	from := tenantKey(a.Tenant)
	for _, class := range tenantClasses {
		if key, err := firstKey(a.State, a.Shard, class, from, wire.PrefixEnd(from)); err != nil || key != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// DropAll deletes all that the tenant has in the shard. Its number stays with its name.
func (a *Everyone) DropAll(b *wire.Batch) {
	from := tenantKey(a.Tenant)
	for _, class := range tenantClasses {
		b.DeleteRange(class, from, wire.PrefixEnd(from))
	}
}
