package decoding

import (
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// EachJobBefore calls visit for each of a device's jobs, held payloads and dead letters that has arrived before until,
// or whose value is dated before it.
func EachJobBefore(
	s wire.Scanner, shard ids.Shard, tenant string, device ids.Object, until time.Time, visit func(*Place, *Job) error,
) error {
	err := wire.EachRecord(s, shard, wire.ClassDecoding, TenantPrefix(tenant), func(key, value []byte) error {
		of, err := DeviceOf(value)
		if err != nil || of != device {
			return err
		}
		p, err := ParsePlace(key)
		if err != nil {
			return err
		}
		j, err := ParseJob(value)
		if err != nil || !j.At.Before(until) && !p.ID.Time().Before(until) {
			return err
		}
		return visit(&p, &j)
	})
	if err != nil {
		return fmt.Errorf("cannot read the queued values of device %s: %w", device, err)
	}
	return nil
}

// DropBefore writes to b the deletion of the jobs that [EachJobBefore] visits. All jobs of the device must be committed.
func (r *Room) DropBefore(tenant string, device ids.Object, until time.Time, b *wire.Batch) error {
	waiting, dead, err := r.Count(device)
	if err != nil || waiting+dead == 0 {
		return err
	}
	return EachJobBefore(r.State, r.Shard, tenant, device, until, func(p *Place, j *Job) error { return r.Remove(p, j, b) })
}
