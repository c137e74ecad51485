package speed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"dormouse/bench/load"
	"dormouse/internal/util/parallel"
	"dormouse/internal/util/timing"
)

// The roles of fleets.
const programRole, againstRole = "program", "against"

// measureSleepers measures rows of sleepers on the same number of nodes.
func (o *Options) measureSleepers(ctx context.Context, rows Table) error {
	if !o.Fresh {
		return o.measureFleets(ctx, rows, o.Rounds)
	}
	for i := range rows {
		for range o.Rounds {
			if err := o.measureFleets(ctx, rows[i:i+1], 1); err != nil {
				return err
			}
		}
	}
	return nil
}

// measureFleets gives each program one fleet, and adds so many rounds to each row.
func (o *Options) measureFleets(ctx context.Context, rows Table, rounds int) (err error) {
	fleets := o.newFleets()
	defer func() { err = errors.Join(err, together(fleets, (*fleet).close)) }()
	for i := range rows {
		if err := o.measureRow(ctx, fleets, &rows[i], rounds); err != nil {
			for _, f := range fleets {
				f.showLogs()
			}
			return fmt.Errorf("%s: %w", rows[i].Name, err)
		}
	}
	return nil
}

func (o *Options) measureRow(ctx context.Context, fleets []*fleet, row *Row, rounds int) error {
	fmt.Fprintf(o.Progress, "preparing %d sleeping devices: %s\n", o.Sleepers, row.Name)
	if err := together(fleets, func(f *fleet) error { return f.prepare(ctx, row.Goal) }); err != nil {
		return err
	}
	for range rounds {
		r, err := o.sleepersRound(ctx, fleets, row.Goal, len(row.Rounds))
		if err != nil {
			return fmt.Errorf("round %d failed: %w", len(row.Rounds)+1, err)
		}
		o.addRound(row, r)
	}
	err := together(fleets, func(f *fleet) error { return f.checkWork(ctx) })
	if err != nil {
		row.Rounds = nil // work that was not done would flatter
	}
	return err
}

// sleepersRound wakes one fleet after the other. A fleet takes seconds to fall asleep again,
// in which its nodes do next to nothing, so the other fleet and the echo use that time.
// The program comes second, so that what is left of the first burst cannot favour it.
func (o *Options) sleepersRound(ctx context.Context, fleets []*fleet, g Goal, number int) (r Round, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var background sync.WaitGroup
	start := func(task func() error) {
		background.Go(func() {
			if err := task(); err != nil {
				cancel(err)
			}
		})
	}
	results := map[string]**load.Result{programRole: &r.Program, againstRole: &r.Against}
	for _, f := range slices.Backward(fleets) {
		if err = f.awaitSilence(ctx); err != nil {
			break
		}
		f.startProfiles(ctx, g, number, start)
		var b burst
		if b, err = f.wake(ctx, g); err != nil {
			err = f.blame(err)
			break
		}
		start(func() (err error) { *results[f.role], err = f.finish(ctx, b); return f.blame(err) })
		if !timing.Sleep(ctx, min(o.Sleep, settleTime)) {
			err = context.Cause(ctx)
			break
		}
	}
	if err == nil {
		r.Echo, err = o.measureEcho(ctx)
	}
	if err != nil {
		cancel(err)
	}
	background.Wait()
	return r, context.Cause(ctx)
}

// together does work that is not measured, for all fleets at the same time.
func together(fleets []*fleet, do func(*fleet) error) error {
	errs := parallel.Map(fleets, func(f *fleet) error { return f.blame(do(f)) })
	return errors.Join(errs...)
}

// newFleets returns a fleet for each program.
func (o *Options) newFleets() []*fleet {
	fleets := []*fleet{{subject: subject{options: o, command: o.Program}, role: programRole, size: o.Sleepers}}
	if len(o.Against) > 0 {
		fleets = append(fleets, &fleet{subject: subject{options: o, command: o.Against}, role: againstRole, size: cmp.Or(o.AgainstSleepers, o.Sleepers)})
	}
	return fleets
}
