package bulkops

import (
	"context"
	"reflect"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/participant"
	"dormouse/internal/timing"
	"dormouse/node/internal/campaigns/campaign"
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
	if !j.Campaign.IsPausedForGroup() {
		if gone, err := w.pauseForGroups(ctx, j); gone || err != nil {
			return 0, err
		}
	}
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
	sum, err := c.count(ctx, j, grants)
	if err != nil {
		return nil, nil, err
	}
	shared := j.Campaign.Shared
	if needsSample(&j.Campaign.Tally, &sum.Tally) {
		if shared, err = c.findSharedTraits(ctx, j, sum.Tally.Bad); err != nil {
			return nil, nil, err
		}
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

// count sums the books of all shards.
func (c Campaigns) count(ctx context.Context, j *job, grants []campaign.Grant) (sum census, err error) {
	byShard := groupByShard(c.s.env.Shards, grants, func(g campaign.Grant) ids.Object { return g.Device })
	parts := make([]census, len(j.Shards))
	err = inParallel(j.Shards, callsAtOnce, func(i int, shard ids.Shard) (err error) {
		parts[i], err = countParticipants.Call(ctx, c.s, censusArgs{address{shard, j.ID}, byShard[shard]})
		return err
	})
	for i := range parts {
		sum.Tally.Merge(&parts[i].Tally)
		sum.Used = append(sum.Used, parts[i].Used...)
	}
	return sum, err
}

type censusArgs struct {
	address
	Grants []campaign.Grant `json:"grants,omitempty"`
}

// census is the count of a shard, or of all.
type census struct {
	Tally campaign.Tally   `json:"tally"`
	Used  []campaign.Grant `json:"used,omitempty"` // the tally has their devices
}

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
		c.Tally, err = p.readTally()
		return err
	})
	return c, err
}
