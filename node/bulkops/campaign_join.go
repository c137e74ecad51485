package bulkops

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
	"dormouse/node/internal/campaign"
	"dormouse/node/owner"
)

var joinParticipants = owner.New("joinCampaignTargets", owner.Again, (*Service).joinParticipants)

// A campaign gives endpointsAtOnce devices of shardsAtOnce shards an event at a time. Datagrams wait
// behind them.
const (
	endpointsAtOnce = 32
	shardsAtOnce    = 2
)

// joinParticipants hands some devices of the open waves to their endpoints, and returns how many
// it has found. Where the quota or the disk is full, they stay planned.
func (s *Service) joinParticipants(ctx context.Context, at owner.Here, a *address) (found int, err error) {
	j, err := s.readJob(s.o.State, a.Job)
	if err != nil || j.Campaign.State != campaign.Running {
		return 0, err
	}
	err = s.withBooks(ctx, at, a.Job, func(ctx context.Context, p part) error {
		devices, err := p.inBin(campaign.Unjoined, len(j.Campaign.Opened), endpointsAtOnce)
		if err != nil {
			return err
		}
		found = len(devices)
		var mu sync.Mutex // guards the next two
		var refused []ids.Object
		verdicts := map[ids.Object]participant.Progress{}
		err = inParallel(devices, endpointsAtOnce, func(_ int, device ids.Object) error {
			verdict, err := verdictOfJoin(j.Campaign.Plan.Kind(), p.join(ctx, j, device))
			if verdict.Joined() {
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
	})
	return found, err
}

func (p part) join(ctx context.Context, j *job, device ids.Object) error {
	var n platform.NewOperation // for a profile, the endpoint makes the command
	if j.Campaign.Plan.Profile == nil {
		var err error
		if n, err = platform.ParsePrototype(j.Prototype); err != nil {
			return err
		}
	}
	n.Creator, n.Fragments = j.Creator, n.Fragments.With("bulkOperationId", strconv.AppendInt(nil, j.ID, 10))
	terms := j.Campaign.Plan.Terms(j.ID, cmp.Or(j.Campaign.Rank, j.Campaign.Started))
	return p.campaignFleet().JoinCampaign(ctx, p.at, device, &n, terms, func() error { return p.checkUnjoined(device) })
}

// verdictOfJoin turns a refusal that will come again into the state of its device. Other errors
// leave the device planned.
func verdictOfJoin(kind participant.Kind, err error) (participant.Progress, error) {
	sentence, refused := isRefusal(err)
	switch {
	case errors.Is(err, errJoined):
		return participant.Progress{}, nil
	case !refused, errors.Is(err, backend.ErrLimit):
		return participant.Progress{}, err
	case errors.Is(err, backend.ErrNotFound):
		return participant.Progress{State: participant.Removed, Cause: participant.Deleted}, nil
	case errors.Is(err, backend.ErrUnprocessable) && kind == participant.Firmware: // the package is not for this type of device
		return participant.Progress{State: participant.Skipped, Cause: participant.Unfit, Reason: shorten(sentence)}, nil
	}
	return participant.Progress{State: participant.Failed, Cause: participant.Refused, Reason: shorten(sentence)}, nil
}
