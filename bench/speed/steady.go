package speed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/bench/load"
)

// SteadyCost is the cost of a Send at a fixed rate, summed over all nodes of a cluster and including their idle cost.
type SteadyCost struct {
	Nodes   int                `json:"nodes"`
	Role    string             `json:"role"` // "program" or "against"
	CPU     time.Duration      `json:"cpu"`
	Latency load.Latency       `json:"latency"`
	Counts  map[string]float64 `json:"counts"` // by metric, for one node and one second
}

// SteadyCosts is the result of MeasureSteady. It has the round with the median CPU time of each cluster.
type SteadyCosts []SteadyCost

// MeasureSteady lets sleeping devices make the given Sends per second for each node, on clusters of the given sizes.
// The rounds of o.Program and o.Against alternate. It ignores o.Goals.
func MeasureSteady(ctx context.Context, o Options, sizes []int, ratePerNode int) (costs SteadyCosts, err error) {
	for _, size := range sizes {
		goal := Goal{Kind: load.Send, Asleep: true, Nodes: size, Rate: size * ratePerNode}
		o.Goals = []Goal{goal}
		if err := o.validate(); err != nil {
			return nil, err
		}
		fleets := o.newFleets()
		medians, err := o.alternateSteady(ctx, fleets, goal)
		err = errors.Join(err, together(fleets, (*fleet).close))
		if err != nil {
			return costs, fmt.Errorf("speed: the measurement on %d nodes failed: %w", size, err)
		}
		costs = append(costs, medians...)
	}
	return costs, nil
}

func (o *Options) alternateSteady(ctx context.Context, fleets []*fleet, g Goal) (medians SteadyCosts, err error) {
	fmt.Fprintf(o.Progress, "preparing %d sleeping devices on %d nodes\n", o.Sleepers, g.Nodes)
	for _, f := range fleets { // preparing two large clusters at once would overload a small machine
		err := f.join(ctx, g.Nodes)
		if err != nil {
			return nil, f.blame(err)
		}
		_, err = f.wake(ctx, Goal{Kind: load.Send, InFlight: setupInFlight}) // it creates the series
		if err != nil {
			return nil, f.blame(err)
		}
	}
	rounds := make([]SteadyCosts, len(fleets))
	for round := range o.Rounds {
		for i, f := range fleets {
			cost, err := f.steadyRound(ctx, g, round)
			if err != nil {
				f.showLogs()
				return nil, f.blame(err)
			}
			fmt.Fprintf(o.Progress, "round %d of %s: %.1f µs\n", round+1, f.command[0], micros(cost.CPU))
			rounds[i] = append(rounds[i], cost)
		}
	}
	for _, list := range rounds {
		slices.SortFunc(list, func(a, b SteadyCost) int { return cmp.Compare(a.CPU, b.CPU) })
		medians = append(medians, list[len(list)/2])
	}
	return medians, nil
}

func (f *fleet) steadyRound(ctx context.Context, g Goal, round int) (SteadyCost, error) {
	err := f.awaitSleep(ctx)
	if err != nil {
		return SteadyCost{}, err
	}
	before, err := f.readClusterCounters(ctx)
	if err != nil {
		return SteadyCost{}, err
	}
	var profiles errgroup.Group
	f.startProfiles(ctx, g, round, profiles.Go)
	began := time.Now()
	r, runErr := f.devices.Run(ctx, load.Traffic{Kind: g.Kind, Rate: g.Rate, Duration: f.options.Duration})
	f.lastMessage = time.Now()
	counts, err := f.readClusterCounters(ctx)
	for metric, after := range counts {
		counts[metric] = (after - before[metric]) / f.lastMessage.Sub(began).Seconds() / float64(g.Nodes)
	}
	err = errors.Join(runErr, err, profiles.Wait())
	if err == nil && r.Failed() > 0 {
		err = fmt.Errorf("the nodes did not acknowledge all messages: %s", &r)
	}
	return SteadyCost{g.Nodes, f.role, r.ServerCPU, r.Latency, counts}, err
}

// WriteText writes a table with one row for each cluster.
func (costs SteadyCosts) WriteText(w io.Writer) error {
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(out, "nodes\tbuild\tµs per Send\tmedian ms\tp99 ms")
	for _, c := range clusterCounters {
		fmt.Fprint(out, "\t", c.heading)
	}
	for _, cost := range costs {
		fmt.Fprintf(out, "\n%d\t%s\t%.0f\t%.1f\t%.1f", cost.Nodes, cost.Role, micros(cost.CPU), micros(cost.Latency.Median)/1000, micros(cost.Latency.P99)/1000)
		for _, c := range clusterCounters {
			fmt.Fprintf(out, "\t%.0f", cost.Counts[c.metric])
		}
	}
	fmt.Fprintln(out, "\nThe counts are those of one node in one second.")
	return out.Flush()
}
