package campaigns

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// A device's state machine requests a permit from its own node. That node checks the campaign's
// requirements, exclusions and maintenance window, and forwards a whole batch of requests to the leader
// of the home shard. Requests may be dropped on the way, because the state machine retries.

var givePermits = owner.New("giveCampaignPermits", owner.Once, (*driver).givePermits)

const (
	maxWaitingAsks   = 16 << 10 // the maximum number of queued permit requests on a node
	asksPerBatch     = 1000
	askBatchesAtOnce = 4
	// permitBatchDelay is how long a node collects devices' requests for a campaign's permission to update, so that
	// it can forward them in one call to the node that runs the campaign.
	permitBatchDelay = 50 * time.Millisecond
	// permitResponseTimeout is the deadline for responding when a device asks its campaign for a permit to download or
	// install. A permit expires quickly, and this deadline leaves the device half of the permit's lifetime to
	// use it.
	permitResponseTimeout = campaign.PermitLifetime / 2
)

// AskPermit queues a device's request for its campaign's permission to download or install.
// [driver.ForwardAsks] processes the queue. AskPermit is a callback for endpoint.Env and never blocks: if
// the queue is full, the request is dropped.
func (c Campaigns) AskPermit(ask endpoint.PermitAsk) {
	select {
	case c.s.asks <- ask:
	default:
	}
}

// Paused reports whether the tenant's campaign is paused. It is a callback for endpoint.Env. The result known
// is false if the campaign could not be read, for example because its shard has no leader. After such a
// failure, Paused skips the read for campaign.PermitLifetime, so that listing many operations does not
// wait once for each operation.
func (c Campaigns) Paused(tenant string, id int64) (paused, known bool) {
	if time.Now().UnixNano() < c.s.pauseUnknownUntil.Load() {
		return false, false
	}
	j, err := c.s.In(tenant).ReadJob(c.s.State, id)
	if err != nil && !errors.Is(err, api.ErrNotFound) {
		c.s.pauseUnknownUntil.Store(time.Now().Add(campaign.PermitLifetime).UnixNano())
	}
	return err == nil && j.Campaign != nil && j.Campaign.State == rollout.Paused, err == nil
}

// ForwardAsks processes the queued requests of devices for their campaign's permission to update, in batches,
// until ctx is done. A single goroutine forms the batches, so they grow when requests arrive faster or the
// node that runs the campaign responds slowly.
func (s *driver) ForwardAsks(ctx context.Context) {
	var answering errgroup.Group
	answering.SetLimit(askBatchesAtOnce)
	defer answering.Wait()
	for {
		byJob := map[jobName][]endpoint.PermitAsk{}
		add := func(ask endpoint.PermitAsk) {
			if name := (jobName{ask.Tenant, ask.Campaign}); time.Since(ask.Asked) < permitResponseTimeout {
				byJob[name] = append(byJob[name], ask)
			}
		}
		select {
		case ask := <-s.asks:
			add(ask)
		case <-ctx.Done():
			return
		}
		for n, gathered := 1, time.After(permitBatchDelay); n < asksPerBatch; n++ {
			select {
			case ask := <-s.asks:
				add(ask)
			case <-gathered:
				n = asksPerBatch
			}
		}
		answering.Go(func() error {
			err := InParallel(slices.Collect(maps.Keys(byJob)), CallsAtOnce, func(_ int, name jobName) error {
				ctx, cancel := context.WithTimeout(ctx, permitResponseTimeout)
				defer cancel()
				return s.In(name.tenant).answerAsks(ctx, name.id, byJob[name])
			})
			if err != nil {
				s.Logger.Debug("cannot request permission from a campaign for devices to proceed", "error", err)
			}
			return nil
		})
	}
}

// answerAsks responds to a batch of devices that ask one campaign for permission to download or install. A
// device is taken out of the campaign if the campaign is over, or if the device is excluded or no longer
// meets the requirements. The other requests are forwarded to the leader of the shard that stores the
// campaign.
func (s *driver) answerAsks(ctx context.Context, id int64, asks []endpoint.PermitAsk) error {
	j, err := s.ReadJob(s.State, id)
	if gone := errors.Is(err, api.ErrNotFound); gone || err == nil && (j.Campaign == nil || j.Campaign.IsOver()) {
		d := stopDismissal
		d.Forget = gone || j.Campaign == nil || j.Campaign.Removed
		for _, ask := range asks {
			s.answer(ask, campaign.Permit{Dismissal: &d})
		}
		return nil
	}
	if err != nil {
		return err
	}
	facts, err := s.factsOfAsks(ctx, j, asks)
	if err != nil {
		return err
	}
	plan := &j.Campaign.Plan
	now := time.Now()
	a := permitArgs{Address: AddressTo(s.Home(), id)}
	forwarded := asks[:0]
	for _, ask := range asks {
		f := facts[ask.Device]
		if f == nil {
			continue
		}
		if d := plan.DismissalAtTurn(*f, j.Campaign.Exclusions); d != nil && (ask.Slot || ask.Place) {
			s.answer(ask, campaign.Permit{Dismissal: d})
			continue
		}
		r := rollout.Request{PermitRequest: ask.PermitRequest, Cell: f.Cell}
		if plan.Window != nil && (ask.Install || plan.Profile != nil || plan.Window.Covers == rollout.CoversAll) {
			r.Closed = plan.Window.Wait(now, f)
			if s.Env.DistrustsClock(now) { // the time of day is unknown
				r.Closed = time.Minute
			}
		}
		a.Requests = append(a.Requests, r)
		forwarded = append(forwarded, ask)
	}
	permits, err := givePermits.Call(ctx, s, a)
	for i := range min(len(permits), len(forwarded)) {
		s.answer(forwarded[i], permits[i])
	}
	return err
}

// factsOfAsks returns the properties (rollout.Facts) of the devices that are asking the campaign for
// permission to download or install. A device is omitted if this node no longer leads its shard.
func (s *driver) factsOfAsks(ctx context.Context, j *Job, asks []endpoint.PermitAsk) (map[ids.Object]*rollout.Facts, error) {
	devices := make([]ids.Object, len(asks))
	for i, ask := range asks {
		devices[i] = ask.Device
	}
	facts := map[ids.Object]*rollout.Facts{}
	for shard, devices := range s.DevicesByShard(devices) {
		if at, led := s.door.Led(shard); led {
			some, err := campaignShard{s, at, j.ID}.factsOf(ctx, j.Campaign, devices)
			if err != nil {
				return nil, err
			}
			maps.Copy(facts, some)
		}
	}
	return facts, nil
}

func (s *driver) answer(ask endpoint.PermitAsk, p campaign.Permit) {
	if at, led := s.door.Led(s.Env.Shards.Of(ask.Endpoint)); led {
		_ = at.Post(ask.Endpoint, &endpoint.PermitAnswered{PermitAsk: ask, Permit: p}) // if this fails, the endpoint repeats its request
	}
}

type permitArgs struct {
	Address
	Requests []rollout.Request `json:"requests"`
}

var errNoJudge = api.Refuse(api.ErrBusy, "This node is still taking over the campaign and cannot handle the request yet.")

// givePermits grants or rejects a batch of devices' requests for permission to download or install. It runs
// at the leader of the shard that stores the campaign. It confirms its leadership and reads the campaign only
// after the requests have arrived. It therefore sees any pause that was committed before a request was made,
// and rejects that request.
func (s *driver) givePermits(ctx context.Context, at owner.Here, a *permitArgs) ([]campaign.Permit, error) {
	w := s.judgeOf(a.Job)
	if w == nil {
		s.Led(at.Shard())
		return nil, errNoJudge
	}
	fresh, cancel := context.WithTimeout(ctx, permitResponseTimeout/2)
	defer cancel()
	w.awaitCount(fresh, time.Now().Add(-permitCountAge))
	if err := s.CatchUp(ctx, at); err != nil {
		return nil, err
	}
	j, err := s.ReadJob(s.Env.State, a.Job)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-w.done: // this judge's ledger has missed the permits of another leader
		return nil, errNoJudge
	default:
	}
	var others []*rollout.Ledger
	for name, other := range s.judges {
		if name.tenant == s.Tenant && other != w {
			others = append(others, other.ledger)
		}
	}
	permits := w.ledger.Decide(time.Now(), j.Campaign, a.Requests, others)
	if slices.ContainsFunc(permits, func(p campaign.Permit) bool { return p.Granted }) {
		if time.Since(w.active) > 4*countSoonest {
			timing.Wake(w.Changed) // the judge may have begun a long sleep
		}
		w.active = time.Now()
	}
	return permits, nil
}

// permitCountAge is how old a campaign's device counts may be when a device asks for permission to download
// or install. If the counts are older, the request waits until the devices have been counted again.
const permitCountAge = 5 * time.Second

// judgeOf returns the [judge] that periodically counts and evaluates the devices of campaign id, or nil if
// this node is not running that campaign.
func (s *driver) judgeOf(id int64) *judge {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.judges[jobName{s.Tenant, id}]
}
