package speed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/load"
)

// echoInFlight is the echo's full load. At a low rate it would pay mostly for waking up.
const echoInFlight = 256

// Run measures all goals. After an error the table has what was measured before it.
func Run(ctx context.Context, o Options) (Table, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	table := make(Table, len(o.Goals))
	for i, g := range o.Goals {
		if g.Asleep && o.AgainstSleepers != 0 && o.AgainstSleepers != o.Sleepers {
			g.Quotient = mostGrowth
		}
		table[i].Goal = g
	}
	for rest := table; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].Nodes == rest[0].Nodes && rest[n].Asleep == rest[0].Asleep && rest[n].Case == rest[0].Case {
			n++
		}
		measure := o.measureAwake
		if rest[0].Asleep {
			measure = o.measureSleepers
		}
		if err := measure(ctx, rest[:n]); err != nil {
			return table, fmt.Errorf("speed: %w", err)
		}
		rest = rest[n:]
	}
	return table, nil
}

func (o *Options) validate() error {
	if len(o.Program) == 0 || o.Rounds < 1 || o.Duration <= 0 {
		return fmt.Errorf("speed: the server program (%q) must be specified, "+
			"and --rounds (%d) and --duration (%v) must be positive", o.Program, o.Rounds, o.Duration)
	}
	for _, g := range o.Goals {
		switch {
		case g.Asleep && (o.Sleepers < 1 || o.AgainstSleepers < 0 || o.Sleep < 0):
			return fmt.Errorf("speed: --sleepers (%d) must be at least 1, "+
				"and --against-sleepers (%d) and --sleep (%v) must not be negative", o.Sleepers, o.AgainstSleepers, o.Sleep)
		case !g.Asleep && (o.Hot < 1 || o.Hot > o.Devices):
			return fmt.Errorf("speed: --hot (%d) must be between 1 and --devices (%d)", o.Hot, o.Devices)
		}
	}
	return nil
}

// measureAwake measures rows of devices that stay awake, on the same number of nodes.
func (o *Options) measureAwake(ctx context.Context, rows Table) error {
	for number := range o.Rounds {
		if err := o.awakeRound(ctx, number, rows); err != nil {
			return err
		}
	}
	return nil
}

func (o *Options) awakeRound(ctx context.Context, number int, rows Table) (err error) {
	program := &subject{options: o, command: o.Program}
	other := &subject{options: o, command: o.Against}
	defer func() { err = errors.Join(err, program.close(), other.close()) }()
	for i := range rows {
		row := &rows[i]
		var r Round
		steps := []func() error{
			func() (err error) { r.Program, err = program.measure(ctx, row.Goal); return err },
			func() (err error) { r.Echo, err = o.measureEcho(ctx); return err },
			func() (err error) { r.Against, err = other.measure(ctx, row.Goal); return err },
		}
		if number%2 == 1 {
			steps[0], steps[2] = steps[2], steps[0]
		}
		for _, step := range steps {
			if err := step(); err != nil {
				return fmt.Errorf("the measurement of %s failed in round %d: %w", row.Name, number+1, err)
			}
		}
		o.addRound(row, r)
	}
	return nil
}

func (o *Options) measureEcho(ctx context.Context) (time.Duration, error) {
	report, err := o.Echo(ctx, echo.Options{Duration: o.Duration / 2, InFlight: echoInFlight})
	return report.CPUPerExchange, err
}

// addRound adds a round to its row, and shows it.
func (o *Options) addRound(row *Row, r Round) {
	row.Rounds = append(row.Rounds, r)
	cpu := func(r *load.Result) string {
		if r == nil {
			return "-"
		}
		return fmt.Sprintf("%.1f µs", micros(r.ServerCPU))
	}
	fmt.Fprintf(o.Progress, "round %d of %d: %s: %s, against %s\n", len(row.Rounds), o.Rounds, row.Name, cpu(r.Program), cpu(r.Against))
}
