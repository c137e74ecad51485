package backup

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/diary"
)

// markLostPeriod records in a shard's diary that nothing is known about the time between the backup and the restore.
// The timelines of the shard's devices would otherwise show that time as an outage.
func (r *restore) markLostPeriod(shard ids.Shard, _, value []byte) error {
	served, err := endpoint.ParseServed(value)
	if err != nil || served.Until.IsZero() || !served.Until.Before(r.Now) {
		return nil // the diary can do without a damaged record
	}
	d, err := endpoint.ReadShardDiary(r.store, shard)
	if err != nil {
		return err
	}
	d.Add(diary.Period{Kind: diary.Restored, Begin: served.Until, End: r.Now.Truncate(time.Millisecond)})
	r.batch(shard).Put(wire.ClassMeta, diary.ShardKey, d.Append(nil))
	return nil
}
