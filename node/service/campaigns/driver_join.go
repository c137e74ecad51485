package campaigns

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

var joinParticipants = owner.New("joinCampaignTargets", owner.Again, (*driver).joinParticipants)

// joinsPerCall is the number of devices that one call enrolls, while it holds the lock on the shard's records.
const joinsPerCall = 500

// joinArgs is a cursor that records which devices of a shard have joined a campaign: all devices in the
// waves before Wave, and the devices of Wave with IDs up to After.
type joinArgs struct {
	Address
	Wave  int        `json:"wave,omitempty"`
	After ids.Object `json:"after,omitempty"`
}

// joinParticipants enrolls the next batch of a shard's devices from the campaign's open waves, and returns
// the advanced cursor. If the quota or the disk is full, the devices stay in the planned state.
//
// It leaves the devices' progress reports to be processed by the campaign's next count, so the cost of a call
// does not depend on how many devices have joined.
func (s *driver) joinParticipants(ctx context.Context, at owner.Here, a *joinArgs) (next joinArgs, err error) {
	next = *a
	j, err := s.ReadJob(s.State, a.Job)
	if err != nil || j.Campaign.State != rollout.Running {
		return next, err
	}
	err = s.withLock(ctx, at, a.Job, func(ctx context.Context, p campaignShard) error {
		var devices []ids.Object
		for ; next.Wave < len(j.Campaign.Opened); next.Wave, next.After = next.Wave+1, 0 {
			more, err := p.firstInIndex(indexPrefix(rollout.Unjoined, next.Wave), next.After, joinsPerCall-len(devices))
			if err != nil {
				return err
			}
			devices = append(devices, more...)
			if len(devices) == joinsPerCall {
				next.After = devices[len(devices)-1]
				break
			}
		}
		return p.join(ctx, j, devices)
	})
	return next, err
}

// join enrolls the devices in the campaign by passing the campaign's operation and settings to each device's
// state machine. If a device rejects them, join stores that outcome in the device's campaign record. The
// caller must hold the lock on these records (see withLock).
func (p campaignShard) join(ctx context.Context, j *Job, devices []ids.Object) (err error) {
	var n platform.NewOperation // stays empty for a profile, for which the endpoint builds the command
	if j.Campaign.Plan.Profile == nil {
		n, err = j.Operation()
		if err != nil {
			return err
		}
	}
	n.Creator = j.Creator
	n.Fragments = n.Fragments.With("bulkOperationId", strconv.AppendInt(nil, j.ID, 10))
	terms := j.Campaign.Plan.Terms(j.ID, cmp.Or(j.Campaign.Rank, j.Campaign.Started))

	var mu sync.Mutex // guards refused and verdicts
	var refused []ids.Object
	verdicts := map[ids.Object]campaign.Progress{}
	err = owner.ChangeAll(ctx, p.door, devices, p.Env.Shards.OfObject, func(device ids.Object) error {
		terms, err := p.termsFor(j.Campaign, terms, device)
		if err != nil {
			return err
		}
		check := func() error { return p.checkUnjoined(device) }
		verdict, err := progressOfJoinError(terms.Kind, p.campaignFleet().JoinCampaign(ctx, p.at, device, &n, terms, check))
		if verdict.Joined() && !errors.Is(check(), errJoined) { // an existing report, such as that of a move, takes precedence
			mu.Lock()
			defer mu.Unlock()
			refused = append(refused, device)
			verdicts[device] = verdict
		}
		return err
	})
	return errors.Join(err, p.edit(ctx, refused, func(now time.Time, t *rollout.Target, exists bool) bool {
		verdict := verdicts[t.Device]
		verdict.Since = now
		t.Apply(verdict)
		return exists
	}, nil))
}

// termsFor adapts the campaign's terms to one device. If the campaign was restored from a backup, it adds the
// firmware version that the device had when it was selected. The device's own records cannot supply that
// version, because they are updated as soon as the device contacts the restored server.
func (p campaignShard) termsFor(c *rollout.Course, terms campaign.Terms, device ids.Object) (campaign.Terms, error) {
	if !c.ChecksDevices {
		return terms, nil
	}
	t, err := p.readParticipant(device)
	if t != nil {
		terms.AfterRestore = true
		terms.FirmwareAtBackup = t.Traits.Firmware
	}
	return terms, err
}

// progressOfJoinError classifies an error from enrolling a device in a campaign. A permanent rejection becomes the
// device's final state: removed, skipped or failed. Temporary errors and quota errors are returned as errors,
// so that the device stays in the planned state.
func progressOfJoinError(kind campaign.Kind, err error) (campaign.Progress, error) {
	sentence, refused := IsRefusal(err)
	switch {
	case errors.Is(err, errJoined):
		return campaign.Progress{}, nil
	case errors.Is(err, replacement.ErrReplaced):
		return campaign.Progress{State: campaign.Skipped, Cause: campaign.Replaced, Reason: rollout.ReplacedReason}, nil
	case !refused, errors.Is(err, api.ErrLimit):
		return campaign.Progress{}, err
	case errors.Is(err, api.ErrNotFound):
		return campaign.Progress{State: campaign.Removed, Cause: campaign.Deleted}, nil
	case errors.Is(err, api.ErrUnprocessable) && kind == campaign.Firmware: // the package is not for this type of device
		return campaign.Progress{State: campaign.Skipped, Cause: campaign.Unfit, Reason: Shorten(sentence)}, nil
	}
	return campaign.Progress{State: campaign.Failed, Cause: campaign.Refused, Reason: Shorten(sentence)}, nil
}
