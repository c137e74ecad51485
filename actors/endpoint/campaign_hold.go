package endpoint

import (
	"dormouse/actors/internal/participation"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// CampaignHold returns the reason why a campaign is holding back an operation, or "" if no campaign is. It is meant
// for devices whose Contact.Campaigns is set.
func CampaignHold(s State, shards ids.Shards, id ids.Endpoint, op ids.Operation) (why string, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op {
			why = p.Why
		}
	}
	return why, err
}

// CampaignAwaited returns the campaign whose permit an operation needs before it can continue, or 0 if there is no
// such campaign. It is meant for devices whose Contact.Campaigns is set.
func CampaignAwaited(s State, shards ids.Shards, id ids.Endpoint, op ids.Operation) (campaign int64, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op && p.AwaitsPermit() {
			campaign = p.Terms.Campaign
		}
	}
	return campaign, err
}

func loadParts(s State, shard ids.Shard, id ids.Endpoint) ([]*participation.Part, error) {
	raw, found, err := s.Get(shard, wire.ClassCampaigns, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return nil, err
	}
	return participation.Parse(raw)
}
