package campaigns

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

var countParticipants = owner.New("countCampaignTargets", owner.Again, (*driver).countParticipants)

// judge periodically counts a campaign's devices by state, and commits the resulting decisions, such as
// pausing or opening a wave. Only after that commit does it pass the counts to the rollout.Ledger, which
// uses them to permit further devices to update.
type judge struct {
	*driverWorker
	chores chan<- struct{}
	done   <-chan struct{} // closed when this node stops running the campaign

	rested time.Time // the earliest time at which the next count may begin
	// The service's mutex guards the following fields.
	ledger *rollout.Ledger
	active time.Time     // when the campaign last made progress or granted a permit
	judged chan struct{} // closed and replaced after each count
}

// These constants control how often a campaign's devices are counted. The interval grows from countSoonest to
// countLatest while the campaign is idle. After each count, there is a pause of restPerCount times the
// count's duration, so that requests for counts cannot occupy the node. The pause is at most longestRest, because a long
// count has spent its time on new progress reports, which a later count would have to process as well.
const (
	countSoonest = 500 * time.Millisecond
	countLatest  = time.Minute
	restPerCount = 4
	longestRest  = 250 * time.Millisecond
)

// advance counts the campaign's devices and evaluates the result once. It passes the counts to the
// rollout.Ledger, raises or clears the alarm for a paused campaign, and returns how long to wait before the
// next count.
func (w *judge) advance(ctx context.Context, j *Job) (wait time.Duration, err error) {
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
	judged, used, err := w.Campaigns().countAndJudge(ctx, w.At, j, grants)
	if err != nil {
		return 0, err
	}
	timing.Wake(w.chores)
	w.rested = time.Now().Add(min(restPerCount*time.Since(began), longestRest))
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

	now := w.Env.ScheduleTime(time.Now())
	if judged.Campaign.Revision != j.Campaign.Revision {
		wait = 0
	} else if due := judged.Campaign.Due(now); !due.IsZero() {
		wait = min(wait, max(due.Sub(now), 10*time.Millisecond))
	}
	if err := w.updatePauseAlarm(ctx, judged); err != nil && ctx.Err() == nil {
		w.Logger.Warn("cannot raise or clear the alarm for a paused campaign", "tenant", w.Tenant, "id", w.ID, "error", err)
	}
	return wait, nil
}

// withoutSleep returns a copy of the campaign in which running devices are counted as asleep. Comparing such
// copies shows whether the campaign has really progressed. Queue-mode devices alternate between the two
// states even in a stalled campaign, and that alone must not cause frequent recounts.
func withoutSleep(c *rollout.Course) rollout.Course {
	same := *c
	same.Tally.Waves = slices.Clone(c.Tally.Waves)
	for i := range same.Tally.Waves {
		n := &same.Tally.Waves[i].Of
		n[campaign.Asleep] += n[campaign.Running]
		n[campaign.Running] = 0
	}
	return same
}

// awaitCount requests a fresh count of the campaign's devices and waits until it has been evaluated. Any
// count that began at or after the argument since is fresh enough. awaitCount also returns when ctx is done
// or the counting goroutine exits.
func (w *judge) awaitCount(ctx context.Context, since time.Time) {
	for {
		w.mu.Lock()
		counted := w.ledger.Counted()
		judged := w.judged
		w.mu.Unlock()
		if !counted.Before(since) {
			return
		}
		timing.Wake(w.Changed)
		select {
		case <-judged:
		case <-w.done:
			return
		case <-ctx.Done():
			return
		}
	}
}

// Recount counts the devices of an ended campaign again, commits any changes and returns the updated
// job.
func (s *driver) Recount(ctx context.Context, at owner.Here, j *Job) (*Job, error) {
	j, _, err := s.Campaigns().countAndJudge(ctx, at, j, nil)
	return j, err
}

// countAndJudge counts the campaign's devices in all shards, evaluates the campaign and commits any changes.
// It returns the committed campaign record, and the subset of grants (permissions to download or install)
// that devices have used.
func (c Campaigns) countAndJudge(ctx context.Context, at owner.Here, j *Job, grants []rollout.Grant) (*Job, []rollout.Grant, error) {
	sum, err := c.count(ctx, j, grants)
	if err != nil {
		return nil, nil, err
	}
	shared := j.Campaign.Shared
	hardware := j.Campaign.FailingHardware
	if needsSample(&j.Campaign.Tally, &sum.Tally) || j.Campaign.NeedsHardwareSample(&sum.Tally) {
		sample, err := c.sampleAllShards(ctx, j)
		if err != nil {
			return nil, nil, err
		}
		shared = sample.sharedTraits(sum.Tally.Bad, shared)
		hardware = nil
		if j.Campaign.Plan.Stop.Early {
			hardware = sample.failingHardware(&sum.Tally)
		}
	}
	decide := func(now time.Time, course *rollout.Course) {
		course.Shared = shared
		course.FailingHardware = hardware
		clock := rollout.Clock{Now: now, LatestPast: c.s.Env.LatestPast(time.Now()), IsDistrusted: c.s.Env.DistrustsClock(time.Now())}
		course.JudgeBy(clock, j.Campaign.Revision, sum.Tally)
	}
	tried := *j.Campaign
	tried.Opened = slices.Clone(tried.Opened)
	tried.Sweeps = slices.Clone(tried.Sweeps)
	decide(c.s.Env.ScheduleTime(time.Now()), &tried)
	if reflect.DeepEqual(&tried, j.Campaign) {
		return j, sum.Used, nil
	}
	judged, err := c.s.ChangeJob(ctx, at, j.ID, func(now time.Time, j *Job) { decide(now, j.Campaign) })
	return judged, sum.Used, err
}

// count adds up the campaign's device counts from all shards. It also finds out which of the grants
// (permissions to download or install) the devices have used.
func (c Campaigns) count(ctx context.Context, j *Job, grants []rollout.Grant) (sum census, err error) {
	byShard := GroupByShard(c.s.Env.Shards, grants, func(g rollout.Grant) ids.Object { return g.Device })
	parts, err := CallEach(ctx, c.s, countParticipants, j.Shards, func(shard ids.Shard) censusArgs { return censusArgs{j.In(shard), byShard[shard]} })
	for i := range parts {
		sum.Tally.Merge(&parts[i].Tally)
		sum.Used = append(sum.Used, parts[i].Used...)
	}
	return sum, err
}

type censusArgs struct {
	Address
	Grants []rollout.Grant `json:"grants,omitempty"`
}

// census is the result of counting a campaign's devices in one shard or in all shards.
type census struct {
	Tally rollout.Tally   `json:"tally"`
	Used  []rollout.Grant `json:"used,omitempty"` // the grants whose use is already reflected in Tally
}

// countParticipants counts a campaign's devices in one shard, after applying their pending progress reports.
// The result also lists the grants (permissions to download or install) that these devices have used.
func (s *driver) countParticipants(ctx context.Context, at owner.Here, a *censusArgs) (c census, err error) {
	err = s.withUpdatedTargets(ctx, at, a.Job, func(ctx context.Context, p campaignShard) (err error) {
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

// updatePauseAlarm keeps the alarm for a paused campaign up to date. It raises the alarm once for each pause, and
// clears the alarm when the pause ends. If an operator clears the alarm earlier, it is not raised again for
// that pause.
func (w *judge) updatePauseAlarm(ctx context.Context, j *Job) error {
	var paused time.Time
	if p := j.Campaign.Pause; p != nil {
		paused = p.Time
	}
	if paused.Equal(j.Alarmed) {
		return nil
	}
	alarms := w.o.Alarms(w.Tenant)
	source := w.Env.Key.Connector(w.Tenant)
	kind := rollout.AlarmType + strconv.FormatInt(j.ID, 10)
	open := api.AlarmFilter{
		ReportFilter: api.ReportFilter{Sources: []ids.Object{source}, Types: []string{kind}},
		Statuses:     []series.Status{series.Active, series.Acknowledged},
	}
	list, err := alarms.Alarms(ctx, open, api.Page{Size: 1})
	raised := len(list.Items) > 0 && list.Items[0].Time.Equal(paused) // a leader raised it but could not record that
	if err == nil && len(list.Items) > 0 && !raised {
		_, err = alarms.UpdateAlarms(ctx, open, series.Cleared)
	}
	if err == nil && !paused.IsZero() && !raised {
		a := platform.Alarm{Source: source, Type: kind, Severity: series.Major, Status: series.Active, Time: paused}
		name := command.BlankNote(j.Campaign.Plan.Name, j.CommandText(), w.ModelOf(j))
		a.Text = fmt.Sprintf("Campaign %d, %s: %s", j.ID, name, rollout.DescribePause(j.Campaign.Pause))
		if j.Campaign.Pause.Kind == rollout.ByPerson {
			a.Severity = series.Warning
		}
		_, err = alarms.CreateAlarm(ctx, a)
	}
	if err == nil {
		_, err = w.ChangeJob(ctx, w.At, w.ID, func(_ time.Time, j *Job) { j.Alarmed = paused })
	}
	return err
}
