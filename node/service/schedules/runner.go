package schedules

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/parallel"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns"
)

const (
	watchEvery  = time.Second      // how often a node looks for changed definitions
	checkEvery  = 10 * time.Second // how often it looks for due runs at least, in case its clock has been set
	retryPause  = 2 * time.Second
	stepTimeout = 10 * time.Second // for one schedule, so that it cannot hold up the others
)

// Run starts the runs of the tenants whose home shards this node leads, until ctx is done.
func (s *Service) Run(ctx context.Context) { parallel.Run(ctx, s.watchDefinitions, s.runner.Run) }

// watchDefinitions keeps s.byHome up to date, and wakes the runner after each change.
func (s *Service) watchDefinitions(ctx context.Context) {
	for loaded := ""; ctx.Err() == nil; timing.Sleep(ctx, watchEvery) {
		mark, err := s.o.Group.DefinitionsMark()
		if err == nil && mark != loaded {
			err = s.loadDefinitions()
			if err == nil {
				loaded = mark
				s.runner.WakeAll()
			}
		}
		if err != nil {
			s.door.Logger.Warn("cannot read the definitions of schedules", "error", err)
			timing.Sleep(ctx, checkEvery)
		}
	}
}

func (s *Service) loadDefinitions() error {
	tenants, err := s.o.Tenants()
	if err != nil {
		return err
	}
	byHome := map[ids.Shard][]definition{}
	for _, tenant := range tenants {
		list, err := s.Entries(access.Named(tenant))
		if err != nil {
			return err
		}
		home := s.o.Bulk.In(tenant).Store().Home()
		byHome[home] = append(byHome[home], list...)
	}
	s.byHome.Store(&byHome)
	return nil
}

// runDue is the owner.Job of a home shard. It treats the suspension of a tenant like an outage.
func (s *Service) runDue(ctx context.Context, at owner.Here) (next time.Time, failed error) {
	next = time.Now().Add(checkEvery)
	byHome := s.byHome.Load()
	if byHome == nil {
		return next, nil
	}
	list := (*byHome)[at.Shard()]
	failed = s.forgetRemoved(ctx, at, list)
	for _, d := range list {
		if s.o.Suspended()[access.Stored(d.Tenant)] {
			continue
		}
		due, err := s.catchUp(ctx, at, &d)
		failed = errors.Join(failed, err)
		if err != nil {
			due = s.now().Add(retryPause)
		}
		if !due.IsZero() {
			next = timing.Min(next, time.Now().Add(due.Sub(s.now())))
		}
	}
	return next, failed
}

// catchUp records or starts the runs of a schedule that are due. It returns when the next run is due, or the zero time.
// The argument cached may be outdated, so it only tells whether there is anything to do.
func (s *Service) catchUp(ctx context.Context, at owner.Here, cached *definition) (next time.Time, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	h := s.localHistory(cached.Tenant, cached.Record.ID)
	when, err := cached.Record.parse()
	if err == nil {
		err = s.rewind(ctx, at, h)
	}
	if err != nil {
		return next, err
	}
	p, _, err := h.readProgress()
	if err == nil && p.isBehind(&cached.Record, when.calendar, s.now()) {
		p, err = s.advance(ctx, at, h, cached)
	}
	if err != nil || cached.Record.isPaused() {
		return next, err
	}
	next = p.nextDue(when.calendar, time.Time{})
	if !next.IsZero() && !next.After(s.now()) { // the cached definition is outdated
		next = s.now().Add(watchEvery)
	}
	return next, nil
}

var errOvertaken = errors.New("another leader has changed the progress of the schedule")

// advance moves the progress of a schedule to the present, and returns it.
func (s *Service) advance(ctx context.Context, at owner.Here, h history, cached *definition) (progress, error) {
	p, stored, err := h.readProgress()
	if err != nil {
		return p, err
	}
	c, err := s.readCurrent(ctx, cached.Tenant, cached.Name)
	if errors.Is(err, api.ErrNotFound) || err == nil && c.Record.ID != h.id {
		return p, nil
	}
	if err != nil {
		return p, err
	}
	runs := p.advance(&c.Record, &c.plan, s.now()) // this takes a while after a long outage, so it stays off the shard's loop
	if len(runs) > 0 && runs[len(runs)-1].Outcome == RunStarted {
		err = s.checkGroups(ctx, c)
		if err != nil {
			return p, err
		}
	}
	return p, h.jobs.WriteRuns(ctx, at, func(w *campaigns.RunWriter) error {
		_, current, err := h.readProgress()
		if err == nil && !bytes.Equal(current, stored) {
			err = errOvertaken
		}
		for i := 0; i < len(runs) && err == nil; i++ {
			err = s.record(w, h, c, &p, &runs[i])
		}
		if err != nil {
			return err
		}
		return put(w.Batch, h.progressKey(), &p)
	})
}

// record adds a run of the calendar to the history, and starts it if its outcome asks for that.
func (s *Service) record(w *campaigns.RunWriter, h history, c *current, p *progress, run *Run) (err error) {
	if run.Outcome == RunStarted {
		run.Reason = c.obstacle
		if run.Reason == "" {
			run.Reason, err = asObstacle(s.start(w, h, c, p, run, api.IdempotencyKey{}))
		}
	}
	if err != nil {
		return err
	}
	if run.Reason != "" {
		run.Outcome = RunBlocked
	}
	return h.addRun(w.Batch, p, run)
}

// rewind corrects a progress that lies in the future. Otherwise a clock that was ahead for a moment would silence the
// schedule until that time.
func (s *Service) rewind(ctx context.Context, at owner.Here, h history) error {
	p, _, err := h.readProgress()
	if err != nil || !p.Through.After(s.door.Env.LatestPast(time.Now())) {
		return err
	}
	return h.jobs.WriteRuns(ctx, at, func(w *campaigns.RunWriter) error {
		p, _, progressErr := h.readProgress()
		runs, runsErr := h.readRuns(math.MaxInt64, keptOutcomes)
		if err := errors.Join(progressErr, runsErr); err != nil {
			return err
		}
		for _, run := range p.rewind(timing.Min(s.now(), p.Through), runs) {
			w.Batch.Delete(wire.ClassBulk, h.runKey(run.Number))
		}
		return put(w.Batch, h.progressKey(), &p)
	})
}

// forgetRemoved cancels the waiting commands of the removed schedules in a shard, and deletes their histories.
func (s *Service) forgetRemoved(ctx context.Context, at owner.Here, cached []definition) error {
	var suspects []history
	err := wire.EachRecord(s.door.Env.State, at.Shard(), wire.ClassBulk, []byte{byte(wire.BulkSchedule)}, func(key, _ []byte) error {
		tenant, id, ok := campaigns.ParseKey(key)
		if ok && !slices.ContainsFunc(cached, func(d definition) bool { return d.Record.ID == id }) {
			suspects = append(suspects, s.localHistory(access.Named(tenant), id))
		}
		return nil
	})
	for _, h := range suspects {
		err = errors.Join(err, s.forgetIfRemoved(ctx, at, h))
	}
	return err
}

func (s *Service) forgetIfRemoved(ctx context.Context, at owner.Here, h history) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	existing, err := listIDs.Call(ctx, s, nil, access.Named(h.jobs.Tenant))
	if err != nil || slices.Contains(existing, h.id) {
		return err
	}
	return h.jobs.WriteRuns(ctx, at, func(w *campaigns.RunWriter) error {
		h.deleteAll(w.Batch)
		return w.Release(h.id)
	})
}
