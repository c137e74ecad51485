package speed

import (
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"dormouse/bench/load"
	"dormouse/bench/server"
	"dormouse/internal/util/timing"
)

// clusterCounters are the metrics that explain why a Send costs more in a larger cluster.
var clusterCounters = []struct{ heading, metric string }{
	{"forwarded datagrams", "dormouse_link_datagrams_sent_total"},
	{"UDP frames", "dormouse_link_frames_sent_total"},
	{"Raft messages", "dormouse_raft_messages_sent_total"},
	{"TCP frames", "dormouse_mesh_frames_sent_total"},
	{"Raft entries", "dormouse_raft_entries_total"},
	{"syncs", "dormouse_raft_rounds_total"},
}

// ClusterCost is the mean cost of a Send from sleep, summed over all nodes of a cluster.
type ClusterCost struct {
	Nodes  int                `json:"nodes"`
	Echo   time.Duration      `json:"echo"`
	CPU    time.Duration      `json:"cpu"`    // from the first Send until all devices sleep again
	Idle   time.Duration      `json:"idle"`   // the part of CPU that the nodes would also have used without Sends
	Counts map[string]float64 `json:"counts"` // by metric, while the devices are sending
}

// ClusterCosts is the result of CompareClusters.
type ClusterCosts []ClusterCost

// CompareClusters measures a Send on clusters of the given sizes, one after another. It ignores o.Goals and o.Against.
// After an error, the result has the clusters that were measured before.
func CompareClusters(ctx context.Context, o Options, sizes []int) (costs ClusterCosts, err error) {
	goal := Goal{Kind: load.Send, Asleep: true, InFlight: 512}
	o.Goals = []Goal{goal}
	if err := o.validate(); err != nil {
		return nil, err
	}
	for _, goal.Nodes = range sizes {
		fmt.Fprintf(o.Progress, "preparing %d sleeping devices on %d nodes\n", o.Sleepers, goal.Nodes)
		f := &fleet{subject: subject{options: &o, command: o.Program}, role: programRole, size: o.Sleepers}
		cost, err := f.measureCluster(ctx, goal)
		if err != nil {
			f.showLogs()
		}
		if err = errors.Join(err, f.close()); err != nil {
			return costs, fmt.Errorf("speed: the measurement on %d nodes failed: %w", goal.Nodes, err)
		}
		costs = append(costs, cost)
	}
	return costs, nil
}

// measureCluster ignores the first of several rounds, in which the devices' series are created.
func (f *fleet) measureCluster(ctx context.Context, g Goal) (ClusterCost, error) {
	o := f.options
	mean := ClusterCost{Nodes: g.Nodes, Counts: map[string]float64{}}
	if err := f.prepare(ctx, g); err != nil {
		return mean, err
	}
	counted := max(o.Rounds-1, 1)
	for round := range o.Rounds {
		cost, err := f.clusterRound(ctx, g)
		if err != nil {
			return mean, err
		}
		fmt.Fprintf(o.Progress, "round %d of %d on %d nodes: %.1f µs\n", round+1, o.Rounds, g.Nodes, micros(cost.CPU))
		if round < o.Rounds-counted {
			continue
		}
		mean.CPU += cost.CPU / time.Duration(counted)
		mean.Idle += cost.Idle / time.Duration(counted)
		for metric, n := range cost.Counts {
			mean.Counts[metric] += n / float64(counted)
		}
	}
	var err error
	mean.Echo, err = o.measureEcho(ctx)
	return mean, errors.Join(err, f.checkWork(ctx))
}

func (f *fleet) clusterRound(ctx context.Context, g Goal) (cost ClusterCost, err error) {
	idleCores, err := f.measureIdleCores(ctx)
	if err = errors.Join(err, f.awaitSilence(ctx)); err != nil {
		return cost, err
	}
	before, err := f.readClusterCounters(ctx)
	if err != nil {
		return cost, err
	}
	began := time.Now()
	b, err := f.wake(ctx, g)
	if err != nil {
		return cost, err
	}
	if cost.Counts, err = f.readClusterCounters(ctx); err != nil {
		return cost, err
	}
	for metric, after := range cost.Counts {
		cost.Counts[metric] = (after - before[metric]) / float64(f.size)
	}
	result, err := f.finish(ctx, b)
	if err != nil {
		return cost, err
	}
	cost.CPU = result.ServerCPU
	cost.Idle = time.Duration(idleCores * float64(time.Since(began)) / float64(f.size))
	return cost, nil
}

// measureIdleCores returns the share of one core that all nodes together use without traffic.
func (f *fleet) measureIdleCores(ctx context.Context) (float64, error) {
	began := time.Now()
	before, beforeErr := f.nodes.CPU()
	timing.Sleep(ctx, f.options.Duration)
	after, afterErr := f.nodes.CPU()
	return float64(after-before) / float64(time.Since(began)), errors.Join(beforeErr, afterErr)
}

// readClusterCounters returns the sums of those clusterCounters that the nodes have.
func (f *fleet) readClusterCounters(ctx context.Context) (map[string]float64, error) {
	var names []string
	for _, c := range clusterCounters {
		names = append(names, c.metric)
	}
	sums := map[string]float64{}
	for _, node := range f.nodes.List() {
		values, err := server.Metrics(ctx, node.API(), names)
		if err != nil {
			return nil, err
		}
		for metric, n := range values {
			sums[metric] += n
		}
	}
	return sums, nil
}

// WriteText writes a table with one row for each cluster. The growth is relative to the first cluster.
func (costs ClusterCosts) WriteText(w io.Writer) error {
	if len(costs) == 0 {
		return nil
	}
	out := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(out, "nodes\techo µs\tµs per Send\tgrowth\twithout idle\tgrowth")
	for _, c := range clusterCounters {
		fmt.Fprint(out, "\t", c.heading)
	}
	for _, cost := range costs {
		all := micros(cost.CPU)
		busy := micros(cost.CPU - cost.Idle)
		fmt.Fprintf(out, "\n%d\t%.1f\t%.1f\t%.2f\t%.1f\t%.2f", cost.Nodes, micros(cost.Echo),
			all, all/micros(costs[0].CPU), busy, busy/micros(costs[0].CPU-costs[0].Idle))
		for _, c := range clusterCounters {
			if n, known := cost.Counts[c.metric]; known {
				fmt.Fprintf(out, "\t%.3f", n)
			} else {
				fmt.Fprint(out, "\t-")
			}
		}
	}
	fmt.Fprintln(out)
	return out.Flush()
}
