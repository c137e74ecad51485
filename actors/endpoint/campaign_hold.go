package endpoint

import (
	"dormouse/actors/campaign/campaignwork"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// CampaignHold returns the reason why a rollout campaign is delaying the operation op, or "" if none is. Callers can
// skip this lookup for a device that is in no campaign (Contact.Campaigns is false).
func CampaignHold(s wire.Reader, shards ids.Shards, id ids.Endpoint, op ids.Operation) (why string, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op {
			why = p.Why
		}
	}
	return why, err
}

// CampaignAwaited returns the ID of the rollout campaign whose permission the operation op is waiting for, or 0 if
// there is none. Callers can skip this lookup for a device that is in no campaign (Contact.Campaigns is false).
func CampaignAwaited(s wire.Reader, shards ids.Shards, id ids.Endpoint, op ids.Operation) (campaign int64, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op && p.AwaitsPermit() {
			campaign = p.Terms.Campaign
		}
	}
	return campaign, err
}

func loadParts(s wire.Reader, shard ids.Shard, id ids.Endpoint) ([]*campaignwork.Part, error) {
	raw, found, err := s.Get(shard, wire.ClassCampaigns, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return nil, err
	}
	return campaignwork.ParseParts(raw)
}
