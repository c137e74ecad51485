package campaigns

import (
	"context"
	"maps"
	"slices"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// This file finds out what the failed and silent devices of a campaign have in common.

var sampleTraits = owner.New("sampleCampaignTraits", owner.Again, (*driver).sampleTraits)

// traitSample holds properties, such as hardware and firmware version, of a sample of a campaign's devices,
// grouped by the devices' results. It covers either one shard or all shards.
type traitSample struct {
	Bad       []badDevice      `json:"bad,omitempty"`
	Succeeded []rollout.Traits `json:"succeeded,omitempty"`
	Untried   []rollout.Traits `json:"untried,omitempty"`
}

type badDevice struct {
	Cause  campaign.Cause `json:"cause"`
	Traits rollout.Traits `json:"traits"`
}

// samplePerShard is the maximum number of devices per state (rollout.Bin) that each shard contributes to the
// sample from which a campaign's failures are analyzed.
const samplePerShard = 16

// needsSample reports whether a campaign must sample its devices again to find out what the failed devices
// have in common. It compares the campaign's previous and current counts. A new sample is needed if the
// failures have changed, or if the first successful devices, which form the control group, are still
// arriving.
func needsSample(before, now *rollout.Tally) bool {
	had, has := before.All().Of[campaign.Succeeded], now.All().Of[campaign.Succeeded]
	return !maps.Equal(before.Bad, now.Bad) || len(now.Bad) > 0 && has != had && had < 4*samplePerShard
}

// sampleAllShards merges the samples of all shards of a campaign.
func (c Campaigns) sampleAllShards(ctx context.Context, j *Job) (all traitSample, err error) {
	parts, err := CallEach(ctx, c.s, sampleTraits, j.Shards, j.In)
	for _, p := range parts {
		all.Bad = append(all.Bad, p.Bad...)
		all.Succeeded = append(all.Succeeded, p.Succeeded...)
		all.Untried = append(all.Untried, p.Untried...)
	}
	return all, err
}

// failingHardware returns the hardware on which a campaign's change appears to fail, or nil, based on the
// sampled devices (see rollout.FailingHardware). Network failures are ignored, because they say nothing
// about the hardware.
func (s *traitSample) failingHardware(t *rollout.Tally) *rollout.Shared {
	var bad []rollout.Traits
	for _, d := range s.Bad {
		if d.Cause != campaign.Network {
			bad = append(bad, d.Traits)
		}
	}
	return rollout.FailingHardware(t, bad, s.Succeeded)
}

// sampleTraits returns properties, such as the hardware model, of a sample of the campaign's failed,
// successful and untried devices in one shard. It reads the device records without locking or updating them,
// because it runs right after a count has brought them up to date.
func (s *driver) sampleTraits(ctx context.Context, at owner.Here, a *Address) (sample traitSample, err error) {
	p := campaignShard{s, at, a.Job}
	var devices []ids.Object
	for _, bin := range slices.Concat(rollout.BadBins, rollout.SucceededBins, rollout.UntriedBins) {
		more, err := p.firstInIndex([]byte{byte(bin)}, 0, samplePerShard)
		if err != nil {
			return sample, err
		}
		devices = append(devices, more...)
	}
	slices.Sort(devices) // a device whose bin changes during the scan may appear twice
	targets, err := p.readParticipants(slices.Compact(devices))
	if err == nil {
		err = p.completeTraits(ctx, targets)
	}
	for _, t := range targets {
		switch {
		case t.IsBad():
			sample.Bad = append(sample.Bad, badDevice{t.Cause, t.Traits})
		case t.State == campaign.Succeeded && !t.Has(campaign.Already):
			sample.Succeeded = append(sample.Succeeded, t.Traits)
		case t.IsOpen():
			sample.Untried = append(sample.Untried, t.Traits)
		}
	}
	return sample, err
}

// completeTraits fills in the properties of devices whose hardware was still unknown when the campaign
// selected them. It keeps each device's recorded firmware version, which is the version from before the
// campaign.
func (p campaignShard) completeTraits(ctx context.Context, targets []rollout.Target) error {
	var devices []ids.Object
	unknown := map[ids.Object]*rollout.Traits{}
	for i := range targets {
		if t := &targets[i]; t.Traits.Hardware == "" {
			devices = append(devices, t.Device)
			unknown[t.Device] = &t.Traits
		}
	}
	facts, err := p.campaignFleet().CampaignFacts(ctx, p.at, devices, nil)
	for _, f := range facts {
		f.Firmware = unknown[f.ID].Firmware
		*unknown[f.ID] = f.Traits
	}
	return err
}

// sharedTraits returns, for each cause of failure in a campaign, the property (such as a hardware model) that
// distinguishes the affected devices from the successful ones. If no device has succeeded, it compares with
// the untried devices instead. If the sample has no device for a cause, because those failures are now
// ignored, the cause keeps its previous result from the argument before.
func (s *traitSample) sharedTraits(causes map[campaign.Cause]int64, before map[campaign.Cause]*rollout.Shared) (found map[campaign.Cause]*rollout.Shared) {
	others := s.Succeeded
	byCause := map[campaign.Cause][]rollout.Traits{}
	if len(others) == 0 {
		others = s.Untried
	}
	for _, d := range s.Bad {
		byCause[d.Cause] = append(byCause[d.Cause], d.Traits)
	}
	for cause := range causes {
		shared := before[cause]
		if bad := byCause[cause]; len(bad) > 0 {
			shared = rollout.SharedTrait(bad, others)
		}
		if shared != nil && found == nil {
			found = map[campaign.Cause]*rollout.Shared{}
		}
		if shared != nil {
			found[cause] = shared
		}
	}
	return found
}
