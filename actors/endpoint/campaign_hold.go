package endpoint

import (
	"dormouse/actors/internal/participation"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// CampaignHold reads why a campaign holds back an operation of a device with Contact.Campaigns. It returns "" if no
// campaign does.
func CampaignHold(s State, shards ids.Shards, id ids.Endpoint, op ids.Operation) (why string, err error) {
	parts, err := loadParts(s, shards.Of(id), id)
	for _, p := range parts {
		if p.Progress.Operation == op {
			why = p.Why
		}
	}
	return why, err
}

// CampaignAwaited reads the campaign whose permit an operation of a device with Contact.Campaigns needs before it can
// continue. It returns 0 if there is no such campaign.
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
