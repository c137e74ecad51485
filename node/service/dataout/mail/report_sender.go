package mail

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/parallel"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// AttemptTimeout limits the export and the delivery of one email together.
	// It leaves time for a slow SMTP server even after the longest export.
	AttemptTimeout = exportTimeout + 30*time.Minute
	exportTimeout  = 15 * time.Minute

	watchEvery = time.Second      // how often a node looks for changed definitions
	checkEvery = time.Minute      // how often it looks for due reports at least, in case its clock has been set
	retryPause = 2 * time.Second  // after a claim was denied, or after a commit has failed
	renewEvery = claimLife / 6    // how often a running attempt renews its claim
	stopGrace  = 10 * time.Second // how long a stopping node waits for the SMTP server
)

// Run sends the reports whose home shard this node leads, until ctx is done. A node sends one scheduled report at a
// time.
func (s *Reports) Run(ctx context.Context) {
	s.running = ctx
	parallel.Run(ctx, s.watchDefinitions, s.runner.Run)
}

// watchDefinitions keeps s.defined up to date, and wakes the runner after each change.
func (s *Reports) watchDefinitions(ctx context.Context) {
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
			s.logger.Warn("cannot read the definitions of reports", "error", err)
			timing.Sleep(ctx, checkEvery)
		}
	}
}

func (s *Reports) loadDefinitions() error {
	tenants, err := s.o.Tenants()
	if err != nil {
		return err
	}
	var all []definition
	for _, tenant := range tenants {
		list, err := s.Entries(access.Named(tenant))
		if err != nil {
			return err
		}
		all = append(all, list...)
	}
	s.defined.Store(&all)
	return nil
}

// homeOf returns the shard whose leader sends a report. This spreads the exports over the nodes of a cluster.
func (s *Reports) homeOf(d *definition) ids.Shard {
	return ids.Shard(d.Record.ID % uint64(s.door.Env.Shards))
}

// sendDue is the owner.Job of a home shard. It sends the one report that has been due for the longest time, so that
// the reports of other shards get their turn in between.
func (s *Reports) sendDue(ctx context.Context, at owner.Here) (next time.Time, failed error) {
	wall := time.Now()
	now := s.door.Env.ScheduleTime(wall)
	next = now.Add(checkEvery)
	var first *definition
	for _, d := range *s.defined.Load() {
		if s.homeOf(&d) != at.Shard() || d.Record.PauseReason != "" || s.isSuspended(&d) {
			continue
		}
		failed = errors.Join(failed, s.storeCorrection(ctx, &d))
		when, scheduleErr := d.Record.schedule()
		p, err := loadProgress(s.o.Group, &d)
		if err = errors.Join(scheduleErr, err); err != nil {
			failed = err
		} else if t := p.nextTask(&d, when, now); t.due.Before(next) {
			next = t.due
			first = &d
		}
	}
	if next.After(now) {
		return wall.Add(next.Sub(now)), failed
	}
	// The attempt does not end when the shard gets another leader, because that could interrupt an email which the
	// SMTP server has already accepted. The claim keeps the new leader from sending the report as well.
	if claimed, err := s.attempt(s.running, first); !claimed {
		return time.Now().Add(retryPause), errors.Join(failed, err)
	}
	return time.Now(), failed
}

// attempt claims the next email of a report, sends it and commits the outcome. It returns false if the claim was
// denied, which happens while this node's replica or clock is behind or ahead of the system group's leader.
func (s *Reports) attempt(ctx context.Context, d *definition) (claimed bool, err error) {
	a := attemptArgs{Tenant: d.Tenant, Name: d.Name, Claim: rand.Uint64() | 1, Revision: d.Revision}
	g, err := claimReport.Call(ctx, s, nil, a)
	if err != nil || g.Period == "" {
		return false, err
	}
	o := s.sendClaimed(ctx, d, a, g)
	if o.Problem != "" {
		s.logger.Warn("a report did not reach all its recipients", "tenant", d.Tenant, "report", d.Name,
			"period", o.Period, "problem", o.Problem)
	}
	a.Revision = 0
	a.Outcome = &o
	s.commitOutcome(ctx, a)
	return true, nil
}

// sendClaimed exports and sends the email that a claim has granted, and keeps the claim valid in the meantime.
func (s *Reports) sendClaimed(running context.Context, d *definition, a attemptArgs, g grant) outcome {
	held, release := context.WithTimeout(context.WithoutCancel(running), AttemptTimeout)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer release()
	renewing.Go(func() { s.keepClaim(held, a, release) })

	when, _ := d.Record.schedule() // sendDue has checked the schedule
	p, _ := when.parse(g.Period, 0)
	exporting, stopExport := context.WithTimeout(held, exportTimeout)
	defer stopExport()
	defer context.AfterFunc(running, stopExport)()
	e, err := s.prepare(exporting, d, when, p, s.mayWait(d, when, p))
	if errors.Is(err, ErrAwaited) {
		return outcome{Period: g.Period, WaitsUntil: when.waitsUntil(p)}
	}
	if err != nil {
		return outcome{Period: g.Period, Problem: s.explain(exporting, d, err)}
	}
	// The report may have been removed, paused or readdressed during a long export.
	if unchanged, err := renewClaim.Call(exporting, s, nil, a); err != nil || !unchanged {
		return outcome{Period: g.Period}
	}
	defer context.AfterFunc(running, func() { timing.Sleep(held, stopGrace); release() })()
	e.id = scheduledID(d, p)
	if before, err := loadProgress(s.o.Group, d); err == nil {
		e.skipped = skippedPeriods(when, before.LastPeriod, p)
	}
	receipt, err := s.deliver(held, e, g.To)
	switch {
	case err == nil:
		return outcome{
			Period: g.Period, Accepted: true,
			Deferred: receipt.Deferred, Rejected: receipt.Rejected, Problem: receipt.Problem,
		}
	case errors.Is(held.Err(), context.Canceled):
		return outcome{Period: g.Period}
	}
	return outcome{Period: g.Period, Problem: err.Error()}
}

// mayWait reports whether a scheduled email may be postponed for readings that have not arrived. A period that some
// recipients have already received is never postponed.
func (s *Reports) mayWait(d *definition, when schedule, p period) bool {
	before, err := loadProgress(s.o.Group, d)
	return err == nil && before.LastPeriod != p.label && s.door.Env.ScheduleTime(time.Now()).Before(when.waitsUntil(p))
}

// explain returns the text of a failed export for the report's last error. It returns "" if the export was only
// interrupted.
func (s *Reports) explain(ctx context.Context, d *definition, err error) string {
	switch ctx.Err() {
	case context.Canceled:
		return ""
	case context.DeadlineExceeded:
		return fmt.Sprintf("the export did not finish within %d minutes", exportTimeout/time.Minute)
	}
	verdict, message := api.Judge(err)
	if verdict.Kind == nil {
		s.logger.Error("the export of a report failed", "tenant", d.Tenant, "report", d.Name, "error", err)
	}
	return "the export failed: " + message
}

// keepClaim renews a claim until ctx is done. It calls abort if the claim is lost, or shortly before the claim would
// expire because it cannot be renewed.
func (s *Reports) keepClaim(ctx context.Context, a attemptArgs, abort func()) {
	expiry := time.AfterFunc(claimLife-renewEvery, abort)
	defer expiry.Stop()
	a.Revision = 0 // a change to the report must not interrupt an email that is being transmitted
	for timing.Sleep(ctx, renewEvery) {
		asked := time.Now()
		if held, err := renewClaim.Call(ctx, s, nil, a); err == nil && held {
			expiry.Reset(claimLife - renewEvery - time.Since(asked))
		} else if err == nil {
			abort()
		}
	}
}

// commitOutcome records the end of an attempt. It keeps trying until the node stops, because an email whose
// acceptance is not recorded will be sent again.
func (s *Reports) commitOutcome(running context.Context, a attemptArgs) {
	for {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(running), owner.Patience)
		err := finishReport.Do(ctx, s, nil, a)
		cancel()
		if err == nil {
			return
		}
		if running.Err() != nil {
			s.logger.Warn("the outcome of a report was not recorded, so the report may be sent again",
				"tenant", a.Tenant, "report", a.Name, "error", err)
			return
		}
		timing.Sleep(running, retryPause)
	}
}
