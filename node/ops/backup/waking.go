package backup

import (
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/node/service/wakeup"
)

// pauseWaking pauses a restored webhook for waking, so that a copy of a cluster causes no costs.
func (r *restore) pauseWaking(shard ids.Shard, key, value []byte) error {
	paused, err := wakeup.PauseRestored(key, value)
	if paused != nil && err == nil {
		r.batch(shard).Put(wire.ClassDefinition, key, paused)
		r.counts.WakingPaused++
	}
	return err
}

// endWakeRequest ends a restored request to wake a device, because the old cluster may have made the call after the backup.
func (r *restore) endWakeRequest(shard ids.Shard, key, value []byte) error {
	if key[0] != waking.KindRequest {
		return nil
	}
	request, err := waking.ParseRequest(key, value)
	if err == nil {
		request.Settle(r.batch(shard), platform.Wake{State: platform.WakeUnknown, Time: r.backup.Time, Reason: "the server was restored from a backup"})
	}
	return err
}
