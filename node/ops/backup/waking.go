package backup

import (
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
)

// endWakeRequest ends a restored request to wake a device, because the old cluster may have made the call after the backup.
func (r *restore) endWakeRequest(shard ids.Shard, key, value []byte) error {
	request, err := waking.ParseRequest(key, value)
	if err == nil {
		request.Settle(r.batch(shard), platform.Wake{State: platform.WakeUnknown, Time: r.backup.Time, Reason: "the server was restored from a backup"})
	}
	return err
}
