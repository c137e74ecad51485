package driver

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/participant"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/campaigns/jobs"
	"dormouse/node/owner"
)

var joinParticipants = owner.New("joinCampaignTargets", owner.Again, (*Service).joinParticipants)

// A campaign gives endpointsAtOnce devices of shardsAtOnce shards an event at a time. Datagrams wait
// behind them.
const (
	endpointsAtOnce = 32
	shardsAtOnce    = 2
)

// joinArgs is how far the devices of a shard have joined: the waves before Wave, and that one up to After.
type joinArgs struct {
	jobs.Address
	Wave  int        `json:"wave,omitempty"`
	After ids.Object `json:"after,omitempty"`
}

// joinParticipants hands the next devices of the open waves to their endpoints, and returns how far that
// has come. Where the quota or the disk is full, they stay planned. It leaves their reports to the judge,
// so its cost does not depend on how many have joined.
func (s *Service) joinParticipants(ctx context.Context, at owner.Here, a *joinArgs) (next joinArgs, err error) {
	next = *a
	j, err := s.ReadJob(s.State, a.Job)
	if err != nil || j.Campaign.State != campaign.Running {
		return next, err
	}
	err = s.withLock(ctx, at, a.Job, func(ctx context.Context, p part) error {
		var devices []ids.Object
		for ; next.Wave < len(j.Campaign.Opened); next.Wave, next.After = next.Wave+1, 0 {
			more, err := p.firstInIndex(indexPrefix(campaign.Unjoined, next.Wave), next.After, endpointsAtOnce-len(devices))
			if err != nil {
				return err
			}
			if devices = append(devices, more...); len(devices) == endpointsAtOnce {
				next.After = devices[len(devices)-1]
				break
			}
		}
		return p.join(ctx, j, devices)
	})
	return next, err
}

// join hands devices to their endpoints, and writes down those that are refused. The caller holds the lock.
func (p part) join(ctx context.Context, j *jobs.Job, devices []ids.Object) (err error) {
	var n platform.NewOperation // for a profile, the endpoint makes the command
	if j.Campaign.Plan.Profile == nil {
		if n, err = platform.ParsePrototype(j.Prototype); err != nil {
			return err
		}
	}
	n.Creator, n.Fragments = j.Creator, n.Fragments.With("bulkOperationId", strconv.AppendInt(nil, j.ID, 10))
	terms := j.Campaign.Plan.Terms(j.ID, cmp.Or(j.Campaign.Rank, j.Campaign.Started))

	var mu sync.Mutex // guards the next two
	var refused []ids.Object
	verdicts := map[ids.Object]participant.Progress{}
	err = jobs.InParallel(devices, endpointsAtOnce, func(_ int, device ids.Object) error {
		check := func() error { return p.checkUnjoined(device) }
		verdict, err := verdictOfJoin(terms.Kind, p.campaignFleet().JoinCampaign(ctx, p.at, device, &n, terms, check))
		if verdict.Joined() && !errors.Is(check(), errJoined) { // a report knows better, such as that of a move
			mu.Lock()
			defer mu.Unlock()
			refused, verdicts[device] = append(refused, device), verdict
		}
		return err
	})
	return errors.Join(err, p.edit(ctx, refused, func(now time.Time, t *campaign.Target, exists bool) bool {
		verdict := verdicts[t.Device]
		verdict.Since = now
		t.Apply(verdict)
		return exists
	}, nil))
}

// verdictOfJoin turns a refusal that will come again into the state of its device. Other errors
// leave the device planned.
func verdictOfJoin(kind participant.Kind, err error) (participant.Progress, error) {
	sentence, refused := jobs.IsRefusal(err)
	switch {
	case errors.Is(err, errJoined):
		return participant.Progress{}, nil
	case !refused, errors.Is(err, backend.ErrLimit):
		return participant.Progress{}, err
	case errors.Is(err, backend.ErrNotFound):
		return participant.Progress{State: participant.Removed, Cause: participant.Deleted}, nil
	case errors.Is(err, backend.ErrUnprocessable) && kind == participant.Firmware: // the package is not for this type of device
		return participant.Progress{State: participant.Skipped, Cause: participant.Unfit, Reason: jobs.Shorten(sentence)}, nil
	}
	return participant.Progress{State: participant.Failed, Cause: participant.Refused, Reason: jobs.Shorten(sentence)}, nil
}
