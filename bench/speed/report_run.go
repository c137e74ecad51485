package speed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/echo"
	"dormouse/bench/load"
	"dormouse/bench/server"
)

// Echo measures what the echo costs with a load like that of t: processor time
// per exchange.
type Echo func(ctx context.Context, t load.Traffic) (time.Duration, error)

func bareEcho(ctx context.Context, t load.Traffic) (time.Duration, error) {
	o := echo.Options{Duration: t.Duration, Rate: t.Rate}
	if t.Rate == 0 {
		o.InFlight = t.InFlight
	}
	r, err := echo.Run(ctx, o)
	return r.CPUPerExchange, err
}

// runner is a call of RunReport that is under way.
type runner struct {
	options ReportOptions
	report  Report
}

// RunReport measures all that is asked for. What was measured before an error is in
// the report.
func RunReport(ctx context.Context, o ReportOptions) (Report, error) {
	o, err := o.withDefaults()
	if err != nil {
		return Report{}, err
	}
	r := &runner{options: o}
	if o.Rows {
		for _, row := range rows(o) {
			if err := r.row(ctx, row); err != nil {
				return r.report, fmt.Errorf("report: the measurement of the row %s failed: %w", row.name, err)
			}
		}
	}
	if o.Nodes > 0 {
		err = r.replicated(ctx)
	}
	if o.Sessions && err == nil {
		err = r.sleepers(ctx)
	}
	if o.Million && err == nil {
		err = r.million(ctx)
	}
	if o.Long && err == nil {
		err = r.long(ctx)
	}
	return r.report, err
}

// setup is a server and devices.
type setup struct {
	flags   []string // of the server
	devices int
	every   time.Duration // between lines of progress
	dtls    bool          // the server is told their keys
}

// with starts a server and opens devices for it, and gives both back after f.
func (r *runner) with(ctx context.Context, s setup, f func(*server.Process, *load.Generator) error) (err error) {
	p, err := server.Start(ctx, server.Options{
		Program: r.options.Program, Flags: append(s.flags[:len(s.flags):len(s.flags)], r.options.Flags...), Dir: r.options.Dir, Log: r.options.Progress,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.Close()) }()
	o := load.Options{Target: p.CoAP(), Devices: s.devices, Watch: p.Meter(), Progress: r.options.Progress, Every: s.every}
	if s.dtls {
		o.Target, o.Security = p.CoAPS(), &load.Security{}
	}
	g, err := load.Open(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, g.Close()) }()
	if s.dtls {
		if err := api.PostCredentials(ctx, p.API(), s.devices, g.Credential); err != nil {
			return err
		}
	}
	return f(p, g)
}

// quiet is between lines of progress of runs that are short: never.
const quiet = 24 * time.Hour

func (r *runner) row(ctx context.Context, row row) error {
	fmt.Fprintf(r.options.Progress, "%s: %s, %d devices\n", row.name, row.load(), row.population)
	return r.with(ctx, setup{row.flags, row.population, quiet, row.dtls}, func(p *server.Process, g *load.Generator) error {
		if row.dtls && row.traffic.Kind != load.Handshake {
			if _, err := g.Handshake(ctx, 0, row.population, shakesInFlight); err != nil {
				return err
			}
		}
		if row.traffic.Kind != load.Register && row.traffic.Kind != load.Handshake {
			if _, err := g.Register(ctx, 0, row.population, inFlight); err != nil {
				return err
			}
		}
		if row.traffic.Kind == load.Notify {
			if err := g.Observe(ctx, p.API(), row.traffic.Hot); err != nil {
				return err
			}
		}
		return r.measure(ctx, row, p, g)
	})
}

// measure adds a row for a single server to the report.
func (r *runner) measure(ctx context.Context, only row, p *server.Process, g *load.Generator) error {
	wakings := func() (float64, error) { return server.Counter(ctx, p.API(), "dormouse_shell_loaded_total") }
	return r.takeTurns(ctx, []row{only}, g, []counter{wakings}, func(line *ReportRow, grown []float64) {
		line.Woken = grown[0] / max(1, float64(exchangesOf(line.Rounds)))
		r.beyond(only, line)
	})
}

// counter reads a metric of the nodes that only grows.
type counter func() (float64, error)

// takeTurns measures rows in turns, with an echo before and after each round, and adds them to the report. The function
// complete receives each new line, and the amounts by which the counters grew during that line's measurements.
func (r *runner) takeTurns(ctx context.Context, list []row, g *load.Generator, counters []counter, complete func(*ReportRow, []float64)) error {
	results := make([][]load.Result, len(list))
	grown := make([][]float64, len(list))
	for i := range list {
		list[i].traffic.Duration = r.options.Duration
		grown[i] = make([]float64, len(counters))
	}
	var echoes []time.Duration
	for round := 0; ; round++ {
		cost, err := r.options.Echo(ctx, list[0].traffic)
		if err != nil {
			return err
		}
		echoes = append(echoes, cost)
		if round == r.options.Rounds {
			break
		}
		for i, row := range list {
			if err := addCounters(grown[i], -1, counters); err != nil {
				return err
			}
			result, err := r.round(ctx, row, round, g)
			if err != nil {
				return err
			}
			results[i] = append(results[i], result)
			if err := addCounters(grown[i], +1, counters); err != nil {
				return err
			}
		}
	}
	for i, row := range list {
		line := newRow(row, echoes, results[i])
		complete(&line, grown[i])
		r.report.Rows = append(r.report.Rows, line)
		fmt.Fprintf(r.options.Progress, "  %s\n", line.String())
		if err := line.fault(); err != nil {
			return err
		}
	}
	return nil
}

// addCounters adds the current value of each counter to its sum, or subtracts it if sign is -1.
func addCounters(sums []float64, sign float64, counters []counter) error {
	for i, read := range counters {
		value, err := read()
		if err != nil {
			return err
		}
		sums[i] += sign * value
	}
	return nil
}

// beyond tells what DTLS adds to the row of the same name.
func (r *runner) beyond(row row, line *ReportRow) {
	for _, plain := range r.report.Rows {
		if row.dtls && plain.Name+overDTLS == line.Name && plain.Population == line.Population && plain.Load == line.Load {
			r.fact("%s: beyond %s", micros(line.ServerCPU-plain.ServerCPU), row.beyond, "µs", line.Name, plain.Name)
		}
	}
}

// round is one measurement. Registrations and handshakes are each time of devices
// that had none yet.
func (r *runner) round(ctx context.Context, row row, round int, g *load.Generator) (load.Result, error) {
	share := row.population / r.options.Rounds
	switch row.traffic.Kind {
	case load.Register:
		return g.Register(ctx, round*share, (round+1)*share, inFlight)
	case load.Handshake:
		return g.Handshake(ctx, round*share, (round+1)*share, row.traffic.InFlight)
	}
	return g.Run(ctx, row.traffic)
}

func exchangesOf(results []load.Result) (n uint64) {
	for _, r := range results {
		n += r.Exchanges
	}
	return n
}
