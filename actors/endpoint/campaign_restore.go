package endpoint

import (
	"slices"

	"dormouse/actors/campaign/campaignwork"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/sealedrecord"
	"dormouse/codec/wire"
)

// RestoreCampaigns keeps campaigns from repeating a device's firmware update after a restore from a backup. It marks
// each pending retry so that the retry first checks whether the update has already run. The changed record is added to
// b.
func RestoreCampaigns(s wire.Reader, shard ids.Shard, id ids.Endpoint, b *wire.Batch) error {
	record, _, err := s.Get(shard, wire.ClassCampaigns, wire.EndpointKey(id), nil)
	if err != nil {
		return err
	}
	version, _, err := s.Get(shard, wire.ClassValue, wire.ValueKey(id, firmwareVersionPath), nil)
	if err != nil {
		return err
	}
	// A damaged record is reported when the device is used, and must not stop the restore.
	parts, _ := campaignwork.ParseParts(record)
	last, _ := ParseLastValue(version)
	changed := false
	for _, p := range parts {
		changed = p.Restored(firmware.VersionText(last.Value)) || changed
	}
	if changed {
		sealed, _ := sealedrecord.Cut(record)
		b.Put(wire.ClassCampaigns, wire.EndpointKey(id), campaignwork.AppendParts(sealedrecord.AppendHead(nil, sealed), parts))
	}
	return nil
}

// IsCampaignOperation reports whether a campaign has created one of a device's stored operations.
func IsCampaignOperation(s wire.Reader, shard ids.Shard, id ids.Endpoint, op ids.Operation) (bool, error) {
	record, _, err := s.Get(shard, wire.ClassCampaigns, wire.EndpointKey(id), nil)
	parts, _ := campaignwork.ParseParts(record) // a damaged record is reported when the device is used
	return slices.ContainsFunc(parts, func(p *campaignwork.Part) bool { return p.Progress.Operation == op }), err
}
