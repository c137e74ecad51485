package clock

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// These are the paths of the clock in the HTTP API.
const (
	Path        = "/cluster/clock"
	ConfirmPath = Path + "/confirm"
)

const (
	sampleEvery   = time.Second
	announceEvery = 10 * time.Minute
	remindEvery   = time.Hour
	retryAfter    = 30 * time.Second
)

// Status describes a node's clock in the HTTP API.
type Status struct {
	Time              time.Time `json:"time"`
	MaintenanceTime   time.Time `json:"maintenanceTime"`
	DifferenceSeconds int64     `json:"differenceSeconds"`
	Trusted           bool      `json:"trusted"`
}

// Confirmation is an operator's statement of the current time.
type Confirmation struct {
	// Time is in the format of RFC 3339, or is only a date.
	Time string `json:"time"`
}

// API is what the HTTP API needs of a [Service].
type API interface {
	Status() Status
	Confirm(context.Context, Confirmation) error
}

// Service advances a node's Guard, and shares its time through the system group. That is how a node that joins, or
// that returns to a running cluster, gets a trusted time.
type Service struct {
	Guard *Guard
	Group *system.Group
	// Redate corrects the measurements that were dated during a jump, in all shards. It may be repeated.
	Redate func(context.Context, Jump) error
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.Group.Door() }

// In implements owner.Service. It returns s itself, because all tenants share the clock.
func (s *Service) In(string) *Service { return s }

// System implements system.Service.
func (s *Service) System() *system.Group { return s.Group }

// Status returns the state of this node's clock.
func (s *Service) Status() Status {
	now := s.Guard.wall().UTC()
	difference := s.Guard.Difference()
	return Status{
		Time: now.Truncate(time.Second), MaintenanceTime: s.Guard.MaintenanceTime(now).Truncate(time.Second),
		DifferenceSeconds: int64(difference / time.Second), Trusted: difference.Abs() <= Tolerance,
	}
}

var confirmTime = system.NewMethod("confirmTime", owner.Again,
	func(s *Service, ctx context.Context, at owner.Here, _ *access.Principal, now *time.Time) (generation uint64, err error) {
		return s.announce(ctx, at, *now)
	})

// Confirm makes this node's wall clock the trusted time of the cluster. The operator must state the current time,
// so that a wrong clock cannot be confirmed by accident.
func (s *Service) Confirm(ctx context.Context, c Confirmation) error {
	now := s.Guard.wall().UTC()
	if err := c.check(now); err != nil {
		return err
	}
	generation, err := confirmTime.Call(ctx, s, nil, now)
	if err != nil {
		return err
	}
	for s.Guard.current.Load().Generation < generation { // this node's replica may be behind
		if !timing.Sleep(ctx, 10*time.Millisecond) {
			return ctx.Err()
		}
		_, err = s.update()
		if err != nil {
			return err
		}
	}
	return nil
}

// check returns an error unless the stated time agrees with the wall clock.
func (c Confirmation) check(now time.Time) error {
	stated, err := time.Parse(time.RFC3339, c.Time)
	earliest := stated.Add(-Tolerance)
	latest := stated.Add(Tolerance)
	if err != nil { // a date begins 14 hours before UTC in the first time zone, and ends 12 hours after it in the last
		stated, err = time.Parse(time.DateOnly, c.Time)
		earliest = stated.Add(-14 * time.Hour)
		latest = stated.Add(36 * time.Hour)
	}
	switch {
	case err != nil:
		return api.Refuse(api.ErrUnprocessable, "The time must be today's date in the form YYYY-MM-DD, or the current time as in RFC 3339.")
	case now.Before(earliest) || now.After(latest):
		return api.Refuse(api.ErrConflict, "The node's clock shows %s, which does not agree with %s. If the node's clock is wrong, correct it instead.",
			now.Format(time.RFC3339), c.Time)
	}
	return nil
}

// announce stores the cluster's time, and returns its generation. That is the confirmed time, or this node's estimate
// if confirmed is zero.
func (s *Service) announce(ctx context.Context, at owner.Here, confirmed time.Time) (generation uint64, err error) {
	err = s.Group.Turn(ctx, at, nil, func(c *system.Change) error {
		if _, err := s.update(); err != nil {
			return err
		}
		own := s.Guard.current.Load()
		a := announcement{max(1, own.Generation), own.Estimate}
		if !confirmed.IsZero() {
			a = announcement{a.Generation + 1, confirmed}
		}
		generation = a.Generation
		return putRecord(&c.Batch, wire.ClassMeta, a)
	})
	if err == nil {
		_, err = s.update()
	}
	return generation, err
}

// update advances the Guard, and starts all maintenance if an operator has just confirmed the time.
func (s *Service) update() (announcement, error) {
	before := s.Guard.current.Load().Generation
	a, err := s.Guard.update()
	if door, _ := s.Door(); a.Generation > max(1, before) {
		door.WakeMaintenance()
	}
	return a, err
}

// Run does the service's background work until ctx is done.
func (s *Service) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { s.repeat(ctx, "cannot store the maintenance time", s.newSampler()) })
	all.Go(func() { s.repeat(ctx, "cannot share the maintenance time with the cluster", s.announceIfDue) })
	all.Go(func() { s.repeat(ctx, "cannot yet correct the measurements that a wrong clock has dated", s.redate) })
	all.Wait()
}

// repeat calls work every second, and logs its errors with the given message.
func (s *Service) repeat(ctx context.Context, message string, work func(context.Context) error) {
	door, _ := s.Door()
	for pause := time.Duration(0); timing.Sleep(ctx, pause); {
		pause = sampleEvery
		if err := work(ctx); err != nil && ctx.Err() == nil && !owner.IsElsewhere(err) {
			door.Logger.Warn(message, "error", err)
			pause = retryAfter
		}
	}
}

// newSampler returns a function that advances and stores the maintenance time, and logs a large difference.
func (s *Service) newSampler() func(context.Context) error {
	door, _ := s.Door()
	var reported time.Duration // the difference in the last warning; 0 while the clock is trusted
	var reportedAt time.Time
	return func(context.Context) error {
		if _, err := s.update(); err != nil {
			return err
		}
		now := s.Guard.current.Load()
		switch difference := now.difference(now.wall); {
		case difference.Abs() <= Tolerance && reported != 0:
			door.Logger.Info("the clock agrees with the maintenance time again")
			reported = 0
		case difference.Abs() > Tolerance && ((difference-reported).Abs() > Tolerance || time.Since(reportedAt) >= remindEvery):
			door.Logger.Warn("the clock differs from the maintenance time, so either the clock is wrong or the node was switched off; "+
				"correct the clock, or confirm it with: dormouse clock confirm DATE",
				"clock", now.wall.Format(time.RFC3339), "expected", now.wall.Add(-difference).Format(time.RFC3339))
			reported = difference
			reportedAt = time.Now()
		}
		if door.Env.Full() {
			return nil
		}
		return s.Guard.Save()
	}
}

// announceIfDue renews the cluster's time if this node leads the system group.
func (s *Service) announceIfDue(ctx context.Context) error {
	door, _ := s.Door()
	at, isLed := door.Led(ids.System)
	if !isLed || door.Env.Full() {
		return nil
	}
	last, err := s.update()
	if err == nil && s.Guard.current.Load().Estimate.Sub(last.Time).Abs() >= announceEvery {
		_, err = s.announce(ctx, at, time.Time{})
	}
	return err
}

// redate corrects the deadlines and the measurements of the jumps that have proved to be errors.
func (s *Service) redate(ctx context.Context) error {
	door, _ := s.Door()
	now := s.Guard.current.Load()
	jumps := now.undoneJumps(now.wall)
	var failed error
	for _, j := range slices.Backward(jumps) { // each corrects all times from its beginning on
		correctErr := s.correctDevices(ctx, j)
		failed = cmp.Or(failed, correctErr)
	}
	for _, j := range jumps {
		redateErr := s.Redate(ctx, j)
		if err := cmp.Or(redateErr, failed); err != nil {
			return err
		}
		s.Guard.forget(j)
		door.Logger.Info("moved the measurements that were dated by a clock that was ahead to their estimated time",
			"from", j.From.Format(time.RFC3339), "to", j.To.Format(time.RFC3339), "back by", j.Ahead.Round(time.Second).String())
	}
	return nil
}
