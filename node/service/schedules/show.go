package schedules

import (
	"cmp"
	"context"
	"errors"
	"math"
	"strconv"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/nodeenv"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/selections"
)

const (
	shownNextRuns = 5
	// showTimeout limits how long a response waits for the groups and counts that complete the state of schedules.
	showTimeout = 2 * time.Second
)

// show turns a failure to read the state into a warning, so that a schedule can be paused while shards are unavailable.
func (s *Service) show(ctx context.Context, tenant string, defined []definition) ([]Schedule, error) {
	ctx, cancel := context.WithTimeout(ctx, showTimeout)
	defer cancel()
	names := s.Binder(ctx, tenant)
	list := make([]Schedule, len(defined))
	for i, d := range defined {
		when, err := d.Record.parse()
		if err != nil {
			return nil, err
		}
		one := &list[i]
		*one = Schedule{Name: d.Name, Definition: d.Record.shown(names), Paused: d.Record.isPaused()}
		one.Command = command.Blank(one.Command, s.door.Env.ModelOf(access.Stored(tenant))) // a resource may have become secret
		one.Editor = d.Record.Editor.String()
		if d.Record.Group != "" {
			one.GroupPath = groupPath(names, &d.Record)
		}
		if advice := cronPitfall(d.Record.Cron); advice != "" {
			one.Warnings = append(one.Warnings, advice)
		}
		stateErr := s.addState(one, &d, names)
		runsErr := s.addRuns(ctx, one, &d, &when)
		if err := cmp.Or(stateErr, runsErr); err != nil {
			_, sentence := api.Judge(err)
			one.Warnings = append(one.Warnings, "The state of the schedule is incomplete. "+sentence)
		}
	}
	return list, nil
}

func (s *Service) addState(one *Schedule, d *definition, names *selections.Binder) (err error) {
	if one.Paused {
		one.State = Paused
		one.Reason = d.Record.PauseReason
		return nil
	}
	if s.door.Env.DistrustsClock(time.Now()) {
		one.Warnings = append(one.Warnings, nodeenv.WaitsForClock)
	}
	one.State = Active
	one.Reason, err = s.obstacleOf(d, names)
	if one.Reason != "" {
		one.State = Blocked
	}
	return err
}

// addRuns adds the next runs, in the schedule's time zone, the last run, and a warning if runs end too early.
func (s *Service) addRuns(ctx context.Context, one *Schedule, d *definition, when *plan) error {
	if ctx.Err() != nil {
		return api.Refuse(api.ErrBusy, "The cluster has not responded in time.")
	}
	h := s.historyOf(d)
	p, _, err := h.readProgress()
	for due := p.nextDue(when.calendar, s.now()); one.State == Active && !due.IsZero() && len(one.NextRuns) < shownNextRuns; due = p.nextDue(when.calendar, due) {
		one.NextRuns = append(one.NextRuns, due.In(when.zone))
	}
	if err != nil {
		return err
	}
	warning, err := h.shortfall()
	if err != nil {
		return err
	}
	if warning != "" {
		one.Warnings = append(one.Warnings, warning)
	}
	last, err := h.readRuns(math.MaxInt64, 1)
	if err != nil || len(last) == 0 {
		return err
	}
	one.LastRun = &last[0]
	return one.LastRun.addResults(func(id int64) (platform.BulkOperation, error) {
		j, err := h.jobs.ReadJob(h.state, id)
		if err != nil {
			return platform.BulkOperation{}, err
		}
		return j.Show(), nil
	})
}

// Runs returns one page of a schedule's runs, newest first. It supports paging only by cursor.
func (s *Service) Runs(ctx context.Context, tenant, name string, page api.Page) (list api.List[Run], err error) {
	d, err := s.Find(tenant, name)
	if err != nil {
		return list, err
	}
	before, err := campaigns.ParseCursor(page.Cursor)
	if err != nil {
		return list, err
	}
	list.Items, err = s.historyOf(&d).readRuns(cmp.Or(int64(before), math.MaxInt64), page.Size+1)
	if len(list.Items) > page.Size {
		list.Items = list.Items[:page.Size]
		list.Cursor = strconv.FormatInt(list.Items[page.Size-1].Number, 10)
	}
	for i := 0; i < len(list.Items) && err == nil; i++ {
		err = list.Items[i].addResults(func(id int64) (platform.BulkOperation, error) { return s.bulk(tenant).Get(ctx, id) })
	}
	return list, err
}

// addResults completes a run whose bulk operation still exists.
func (r *Run) addResults(read func(id int64) (platform.BulkOperation, error)) error {
	if r.BulkOperation == 0 {
		return nil
	}
	b, err := read(r.BulkOperation)
	if errors.Is(err, api.ErrNotFound) { // it has been retired since the run was read
		r.BulkOperation = 0
		return nil
	}
	if err == nil {
		r.setResults(&b)
	}
	return err
}

func (r *Run) setResults(b *platform.BulkOperation) {
	n := b.Progress
	r.Devices = &Counts{
		Pending: n.Pending, Executing: n.Executing, Successful: n.Successful, Failed: n.Failed, Skipped: b.Details.Skipped + b.Details.Removed,
	}
	r.Finished = b.Details.Finished
	r.Reason = b.Details.Failure
}
