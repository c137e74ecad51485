package driver

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/participant"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/campaigns/jobs"
	"dormouse/node/owner"
)

// The way of a permit: an endpoint asks its own node. That checks the requirements, the exclusions and
// the window, and asks the leader of the home shard for a whole batch. A question may be lost on the
// way, because the endpoint asks again.

var givePermits = owner.New("giveCampaignPermits", owner.Once, (*Service).givePermits)

const (
	maxWaitingAsks   = 16 << 10 // of a node
	asksPerBatch     = 1000
	askBatchesAtOnce = 4
	// gatherAsks is how long questions gather, so that they share a call.
	gatherAsks = 50 * time.Millisecond
	// answerWithin leaves the endpoint half of the permit's lifetime.
	answerWithin = participant.PermitLifetime / 2
)

// AskPermit is for endpoint.Env. It does not block.
func (c Campaigns) AskPermit(ask endpoint.PermitAsk) {
	select {
	case c.s.asks <- ask:
	default:
	}
}

// Paused is for endpoint.Env. After a failed read it rests, so that a list of operations does not wait
// for a missing leader once in each row.
func (c Campaigns) Paused(tenant string, id int64) (paused, known bool) {
	if time.Now().UnixNano() < c.s.pauseUnknownUntil.Load() {
		return false, false
	}
	j, err := c.s.In(tenant).ReadJob(c.s.State, id)
	if err != nil && !errors.Is(err, backend.ErrNotFound) {
		c.s.pauseUnknownUntil.Store(time.Now().Add(participant.PermitLifetime).UnixNano())
	}
	return err == nil && j.Campaign != nil && j.Campaign.State == campaign.Paused, err == nil
}

// ForwardAsks answers batches of questions until ctx is done. One goroutine gathers them, so batches grow
// with the rate of questions, and while the leader is slow.
func (s *Service) ForwardAsks(ctx context.Context) {
	var answering errgroup.Group
	answering.SetLimit(askBatchesAtOnce)
	defer answering.Wait()
	for {
		byJob := map[jobName][]endpoint.PermitAsk{}
		add := func(ask endpoint.PermitAsk) {
			if name := (jobName{ask.Tenant, ask.Campaign}); time.Since(ask.Asked) < answerWithin {
				byJob[name] = append(byJob[name], ask)
			}
		}
		select {
		case ask := <-s.asks:
			add(ask)
		case <-ctx.Done():
			return
		}
		for n, gathered := 1, time.After(gatherAsks); n < asksPerBatch; n++ {
			select {
			case ask := <-s.asks:
				add(ask)
			case <-gathered:
				n = asksPerBatch
			}
		}
		answering.Go(func() error {
			err := jobs.InParallel(slices.Collect(maps.Keys(byJob)), jobs.CallsAtOnce, func(_ int, name jobName) error {
				ctx, cancel := context.WithTimeout(ctx, answerWithin)
				defer cancel()
				return s.In(name.tenant).answerAsks(ctx, name.id, byJob[name])
			})
			if err != nil {
				s.Logger.Debug("asking a campaign for permits", "error", err)
			}
			return nil
		})
	}
}

func (s *Service) answerAsks(ctx context.Context, id int64, asks []endpoint.PermitAsk) error {
	j, err := s.ReadJob(s.State, id)
	if gone := errors.Is(err, backend.ErrNotFound); gone || err == nil && (j.Campaign == nil || j.Campaign.IsOver()) {
		d := stopDismissal
		d.Forget = gone || j.Campaign == nil || j.Campaign.Removed
		for _, ask := range asks {
			s.answer(ask, participant.Permit{Dismissal: &d})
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
	plan, now := &j.Campaign.Plan, time.Now()
	a, forwarded := permitArgs{Address: jobs.To(s.Home(), id)}, asks[:0]
	for _, ask := range asks {
		f := facts[ask.Device]
		if f == nil {
			continue
		}
		f.Unread = false // the endpoint has read what it could
		if d := plan.Dismissal(f, j.Campaign.Exclusions); d != nil && (ask.Slot || ask.Place) {
			s.answer(ask, participant.Permit{Dismissal: d})
			continue
		}
		r := campaign.Request{PermitRequest: ask.PermitRequest, Cell: f.Cell}
		if plan.Window != nil && (ask.Install || plan.Profile != nil || plan.Window.Covers == campaign.CoversAll) {
			r.Closed = plan.Window.Wait(now, f)
		}
		a.Requests, forwarded = append(a.Requests, r), append(forwarded, ask)
	}
	permits, err := givePermits.Call(ctx, s, a)
	for i := range min(len(permits), len(forwarded)) {
		s.answer(forwarded[i], permits[i])
	}
	return err
}

// factsOfAsks has nothing for a device whose shard is no longer led here.
func (s *Service) factsOfAsks(ctx context.Context, j *jobs.Job, asks []endpoint.PermitAsk) (map[ids.Object]*campaign.Facts, error) {
	devices := make([]ids.Object, len(asks))
	for i, ask := range asks {
		devices[i] = ask.Device
	}
	facts := map[ids.Object]*campaign.Facts{}
	for shard, devices := range s.DevicesByShard(devices) {
		if at, led := s.door.Led(shard); led {
			some, err := part{s, at, j.ID}.factsOf(ctx, j.Campaign, devices)
			if err != nil {
				return nil, err
			}
			maps.Copy(facts, some)
		}
	}
	return facts, nil
}

func (s *Service) answer(ask endpoint.PermitAsk, p participant.Permit) {
	if at, led := s.door.Led(s.Env.Shards.Of(ask.Endpoint)); led {
		_ = at.Post(ask.Endpoint, &endpoint.PermitAnswered{PermitAsk: ask, Permit: p}) // the endpoint asks again
	}
}

type permitArgs struct {
	jobs.Address
	Requests []campaign.Request `json:"requests"`
}

var errNoJudge = backend.Refuse(backend.ErrBusy, "The campaign is being taken over by this node.")

// givePermits confirms the lead and reads the campaign after the endpoints have asked. So no permit
// that was asked for after a pause is granted.
func (s *Service) givePermits(ctx context.Context, at owner.Here, a *permitArgs) ([]participant.Permit, error) {
	w := s.judgeOf(a.Job)
	if w == nil {
		s.Led(at.Shard())
		return nil, errNoJudge
	}
	fresh, cancel := context.WithTimeout(ctx, answerWithin/2)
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
	case <-w.done: // its ledger has missed the permits of another leader
		return nil, errNoJudge
	default:
	}
	var others []*campaign.Ledger
	for name, other := range s.judges {
		if name.tenant == s.Tenant && other != w {
			others = append(others, other.ledger)
		}
	}
	permits := w.ledger.Decide(time.Now(), j.Campaign, a.Requests, others)
	if slices.ContainsFunc(permits, func(p participant.Permit) bool { return p.Granted }) {
		if time.Since(w.active) > 4*countSoonest {
			timing.Wake(w.Changed) // it has begun a long rest
		}
		w.active = time.Now()
	}
	return permits, nil
}

// permitCountAge is the age of a count from which on a question for a permit waits for a new one.
const permitCountAge = 5 * time.Second

// judgeOf returns nil unless this node drives the campaign.
func (s *Service) judgeOf(id int64) *judge {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.judges[jobName{s.Tenant, id}]
}
