package endpoint

import (
	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// RestoreCampaigns adjusts the campaign records of a device that was restored from a backup at format level 5
// or higher, and adds the changes to b. A firmware update that was waiting for an automatic retry may have been
// retried after the backup, so its next attempt first checks whether the update has already run.
func RestoreCampaigns(s State, shard ids.Shard, id ids.Endpoint, b *wire.Batch) error {
	parts, err := loadParts(s, shard, id)
	if err != nil {
		return err
	}
	raw, found, err := s.Get(shard, wire.ClassValue, wire.ValueKey(id, lwm2m.NewPath(3, 0, 3)), nil)
	var last LastValue
	if found {
		last, err = ParseLastValue(raw)
	}
	if err != nil {
		return err
	}
	changed := false
	for _, p := range parts {
		changed = p.Restored(firmware.VersionText(last.Value)) || changed
	}
	if changed {
		b.Put(wire.ClassCampaigns, wire.EndpointKey(id), participation.Append(nil, parts))
	}
	return nil
}
