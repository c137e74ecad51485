package speed

import (
	"context"
	"errors"
	"fmt"

	"dormouse/bench/echo"
)

// Run measures all goals. After an error the table has what was measured before it.
func Run(ctx context.Context, o Options) (Table, error) {
	if len(o.Program) == 0 || o.Rounds < 1 || o.Duration <= 0 || o.Hot < 1 || o.Hot > o.Devices {
		return nil, fmt.Errorf("speed: cannot measure %q in %d rounds of %v, with %d hot devices of %d", o.Program, o.Rounds, o.Duration, o.Hot, o.Devices)
	}
	table := make(Table, len(o.Goals))
	for i, g := range o.Goals {
		table[i].Goal = g
	}
	for round := range o.Rounds {
		for rest := table; len(rest) > 0; {
			n := 1
			for n < len(rest) && rest[n].Nodes == rest[0].Nodes {
				n++
			}
			if err := o.round(ctx, round, rest[:n]); err != nil {
				return table, fmt.Errorf("speed: round %d: %w", round+1, err)
			}
			rest = rest[n:]
		}
	}
	return table, nil
}

// round measures rows that have the same number of nodes.
func (o *Options) round(ctx context.Context, number int, rows Table) (err error) {
	program, other := &subject{options: o, command: o.Program}, &subject{options: o, command: o.Against}
	defer func() { err = errors.Join(err, program.close(), other.close()) }()
	for i := range rows {
		row := &rows[i]
		var r Round
		steps := []func() error{
			func() (err error) { r.Program, err = program.measure(ctx, row.Goal); return err },
			func() error {
				report, err := o.Echo(ctx, echo.Options{Duration: o.Duration / 2, InFlight: row.InFlight, Rate: row.Rate})
				r.Echo = report.CPUPerExchange
				return err
			},
			func() (err error) { r.Against, err = other.measure(ctx, row.Goal); return err },
		}
		if number%2 == 1 {
			steps[0], steps[2] = steps[2], steps[0]
		}
		for _, step := range steps {
			if err := step(); err != nil {
				return fmt.Errorf("%s: %w", row.Name, err)
			}
		}
		row.Rounds = append(row.Rounds, r)
		fmt.Fprintf(o.Progress, "round %d of %d: %s\n", number+1, o.Rounds, row.Name)
	}
	return nil
}
