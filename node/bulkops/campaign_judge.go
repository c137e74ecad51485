package bulkops

import (
	"context"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/participant"
	"dormouse/internal/timing"
	"dormouse/node/internal/campaign"
	"dormouse/node/owner"
)

var countParticipants = owner.New("countCampaignTargets", owner.Again, (*Service).countParticipants)

// judge counts the devices of a campaign, commits what follows from that, and only then lets the
// ledger give permits on that count.
type judge struct {
	*worker
	chores chan<- struct{}
	done   <-chan struct{} // the lead has ended

	rested time.Time // not before may the next count begin
	// The service's mutex guards these.
	ledger *campaign.Ledger
	active time.Time     // when the campaign last got on, or a permit was given
	judged chan struct{} // is closed and replaced after each count
}

// A judge counts less often the longer nothing happens, and for a fifth of the time at most.
const (
	countSoonest = 500 * time.Millisecond
	countLatest  = time.Minute
	restPerCount = 4
)

func (w *judge) advance(ctx context.Context, j *job) (wait time.Duration, err error) {
	if rest := time.Until(w.rested); rest > 0 {
		timing.Sleep(ctx, rest)
		return 0, nil
	}
	began := time.Now()
	w.mu.Lock()
	grants := w.ledger.Grants()
	w.mu.Unlock()
	judged, used, err := w.Campaigns().countAndJudge(ctx, w.at, j, grants)
	if err != nil {
		return 0, err
	}
	signal(w.chores)
	w.rested = time.Now().Add(min(restPerCount*time.Since(began), 2*time.Second))
	changed := !reflect.DeepEqual(withoutSleep(judged.Campaign), withoutSleep(j.Campaign))

	w.mu.Lock()
	w.ledger.Observe(began, j.Campaign.Revision, judged.Campaign.Tally, used)
	if changed || w.active.IsZero() {
		w.active = began
	}
	wait = min(max(time.Since(w.active)/2, countSoonest), countLatest)
	close(w.judged)
	w.judged = make(chan struct{})
	w.mu.Unlock()

	if judged.Campaign.Revision != j.Campaign.Revision {
		wait = 0
	} else if due := judged.Campaign.Due(time.Now()); !due.IsZero() {
		wait = min(wait, max(time.Until(due), 10*time.Millisecond))
	}
	if err := w.followPause(ctx, judged); err != nil && ctx.Err() == nil {
		w.o.Logger.Warn("the alarm of a campaign's pause", "tenant", w.tenant, "id", w.id, "error", err)
	}
	return wait, nil
}

// withoutSleep returns a copy that counts running devices as asleep. Sleepers wake all the time, also
// while a campaign stands still, and that must not keep the judge from resting.
func withoutSleep(c *campaign.Course) campaign.Course {
	same := *c
	same.Tally.Waves = slices.Clone(c.Tally.Waves)
	for i := range same.Tally.Waves {
		n := &same.Tally.Waves[i].Of
		n[participant.Asleep], n[participant.Running] = n[participant.Asleep]+n[participant.Running], 0
	}
	return same
}

// awaitCount returns when a count has been judged that began at a time or later, or when ctx ends.
func (w *judge) awaitCount(ctx context.Context, since time.Time) {
	for {
		w.mu.Lock()
		counted, judged := w.ledger.Counted(), w.judged
		w.mu.Unlock()
		if !counted.Before(since) {
			return
		}
		signal(w.changed)
		select {
		case <-judged:
		case <-w.done:
			return
		case <-ctx.Done():
			return
		}
	}
}

// recount brings the counts of a campaign that has ended up to date.
func (c Campaigns) recount(ctx context.Context, at owner.Here, j *job) (*job, error) {
	j, _, err := c.countAndJudge(ctx, at, j, nil)
	return j, err
}

// countAndJudge returns the job as it is committed, and the grants whose use the count has seen.
func (c Campaigns) countAndJudge(ctx context.Context, at owner.Here, j *job, grants []campaign.Grant) (*job, []campaign.Grant, error) {
	sum, err := c.count(ctx, j, grants, false)
	if err != nil {
		return nil, nil, err
	}
	shared := j.Campaign.Shared
	if needsSample(&j.Campaign.Tally, &sum.Tally) {
		if sum, err = c.count(ctx, j, grants, true); err != nil {
			return nil, nil, err
		}
		shared = sum.sharedTraits(shared)
	}
	decide := func(now time.Time, course *campaign.Course) {
		course.Shared = shared
		course.Judge(now, j.Campaign.Revision, sum.Tally)
	}
	tried := *j.Campaign
	tried.Opened, tried.Sweeps = slices.Clone(tried.Opened), slices.Clone(tried.Sweeps)
	if decide(time.Now(), &tried); reflect.DeepEqual(&tried, j.Campaign) {
		return j, sum.Used, nil
	}
	judged, err := c.s.changeJob(ctx, at, j.ID, func(now time.Time, j *job) { decide(now, j.Campaign) })
	return judged, sum.Used, err
}

// needsSample reports that what the bad devices share may have changed: by them, or by the first
// successes that they are compared with.
func needsSample(before, now *campaign.Tally) bool {
	had, has := before.All().Of[participant.Succeeded], now.All().Of[participant.Succeeded]
	return !maps.Equal(before.Bad, now.Bad) || len(now.Bad) > 0 && has != had && had < 4*samplePerShard
}

// count sums the books of all shards.
func (c Campaigns) count(ctx context.Context, j *job, grants []campaign.Grant, sample bool) (sum census, err error) {
	byShard := map[ids.Shard][]campaign.Grant{}
	for _, g := range grants {
		shard := c.s.env.Shards.OfObject(g.Device)
		byShard[shard] = append(byShard[shard], g)
	}
	parts := make([]census, len(j.Shards))
	err = inParallel(j.Shards, callsAtOnce, func(i int, shard ids.Shard) (err error) {
		parts[i], err = countParticipants.Call(ctx, c.s, censusArgs{address{shard, j.ID}, byShard[shard], sample})
		return err
	})
	for i := range parts {
		p := &parts[i]
		sum.Tally.Merge(&p.Tally)
		sum.Used, sum.Bad = append(sum.Used, p.Used...), append(sum.Bad, p.Bad...)
		sum.Succeeded, sum.Untried = append(sum.Succeeded, p.Succeeded...), append(sum.Untried, p.Untried...)
	}
	return sum, err
}

type censusArgs struct {
	address
	Grants []campaign.Grant `json:"grants,omitempty"`
	Sample bool             `json:"sample,omitempty"`
}

// census is the count of a shard, or of all.
type census struct {
	Tally campaign.Tally   `json:"tally"`
	Used  []campaign.Grant `json:"used,omitempty"` // the tally has their devices
	// Samples, to find what the bad devices share.
	Bad       []badDevice       `json:"bad,omitempty"`
	Succeeded []campaign.Traits `json:"succeeded,omitempty"`
	Untried   []campaign.Traits `json:"untried,omitempty"`
}

type badDevice struct {
	Cause  participant.Cause `json:"cause"`
	Traits campaign.Traits   `json:"traits"`
}

// samplePerShard is how many targets of each bin a shard adds to a sample.
const samplePerShard = 16

func (s *Service) countParticipants(ctx context.Context, at owner.Here, a *censusArgs) (c census, err error) {
	err = s.withBooks(ctx, at, a.Job, func(ctx context.Context, p part) (err error) {
		for _, g := range a.Grants {
			t, err := p.readParticipant(g.Device)
			if err != nil {
				return err
			}
			if t != nil && t.Permit == g.Number {
				c.Used = append(c.Used, g)
			}
		}
		if c.Tally, err = p.readTally(); err != nil || !a.Sample {
			return err
		}
		return p.sample(ctx, &c)
	})
	return c, err
}

func (p part) sample(ctx context.Context, c *census) error {
	for _, bin := range slices.Concat(campaign.BadBins, campaign.SucceededBins, campaign.UntriedBins) {
		devices, err := p.inBin(bin, math.MaxInt, samplePerShard)
		if err != nil {
			return err
		}
		targets, err := p.readParticipants(devices)
		if err == nil {
			err = p.completeTraits(ctx, targets)
		}
		if err != nil {
			return err
		}
		for _, t := range targets {
			switch {
			case t.IsBad():
				c.Bad = append(c.Bad, badDevice{t.Cause, t.Traits})
			case t.State == participant.Succeeded && !t.Has(participant.Already):
				c.Succeeded = append(c.Succeeded, t.Traits)
			case t.IsOpen():
				c.Untried = append(c.Untried, t.Traits)
			}
		}
	}
	return nil
}

// completeTraits looks up the traits of devices that had not been read when they were selected. The
// firmware stays that of before.
func (p part) completeTraits(ctx context.Context, targets []campaign.Target) error {
	var devices []ids.Object
	unknown := map[ids.Object]*campaign.Traits{}
	for i := range targets {
		if t := &targets[i]; t.Traits.Hardware == "" {
			devices, unknown[t.Device] = append(devices, t.Device), &t.Traits
		}
	}
	facts, err := p.campaignFleet().CampaignFacts(ctx, p.at, devices, nil)
	for _, f := range facts {
		f.Firmware = unknown[f.ID].Firmware
		*unknown[f.ID] = f.Traits
	}
	return err
}

// sharedTraits compares the devices of each cause with those that succeeded, or else with those that
// were not tried. A cause whose devices were all set aside keeps its finding.
func (c *census) sharedTraits(before map[participant.Cause]*campaign.Shared) (found map[participant.Cause]*campaign.Shared) {
	others, byCause := c.Succeeded, map[participant.Cause][]campaign.Traits{}
	if len(others) == 0 {
		others = c.Untried
	}
	for _, d := range c.Bad {
		byCause[d.Cause] = append(byCause[d.Cause], d.Traits)
	}
	for cause := range c.Tally.Bad {
		shared := before[cause]
		if bad := byCause[cause]; len(bad) > 0 {
			shared = campaign.SharedTrait(bad, others)
		}
		if shared != nil && found == nil {
			found = map[participant.Cause]*campaign.Shared{}
		}
		if shared != nil {
			found[cause] = shared
		}
	}
	return found
}
