package endpoint

import (
	"dormouse/actors/firmware"
	"dormouse/actors/internal/participation"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// RestoreCampaigns adjusts the campaign records of a device that was restored from a backup at format level 5
// or higher, and adds the changes to b. A firmware update that was waiting for an automatic retry may have been
// retried after the backup, so its next attempt first checks whether the update has already run.
func RestoreCampaigns(s State, shard ids.Shard, id ids.Endpoint, b *wire.Batch) error {
	record, _, err := s.Get(shard, wire.ClassCampaigns, wire.EndpointKey(id), nil)
	if err != nil {
		return err
	}
	version, _, err := s.Get(shard, wire.ClassValue, wire.ValueKey(id, firmwareVersionPath), nil)
	if err != nil {
		return err
	}
	// A damaged record is reported when the device is used, and must not stop the restore.
	parts, _ := participation.Parse(record)
	last, _ := ParseLastValue(version)
	changed := false
	for _, p := range parts {
		changed = p.Restored(firmware.VersionText(last.Value)) || changed
	}
	if changed {
		b.Put(wire.ClassCampaigns, wire.EndpointKey(id), participation.Append(nil, parts))
	}
	return nil
}
