package app

import (
	"context"
	"time"

	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ops/metrics"
)

// scrapePatience is how long a scrape waits for a value that depends on the disk.
const scrapePatience = time.Second

// measureReplicas registers the metrics about the state of the shards. Each shard is counted by one node, so
// that the values can be summed over the cluster. A value that cannot be determined is left out of the scrape.
func (a *App) measureReplicas() {
	gauge := func(name, help string, count func(*api.Layout) int) {
		a.metrics.GaugeSeries(name, help, nil, func() []metrics.Series {
			layout, err := a.reportedLayout()
			if err != nil {
				return nil
			}
			return []metrics.Series{{Value: float64(count(&layout))}}
		})
	}
	gauge("replicas_missing", "Replicas that the shards should have but do not have on running nodes. Sum over all nodes.", health.CountMissing)
	gauge("shards_unavailable", "Shards without a leader or a majority, including the system group. Sum over all nodes.", health.CountUnavailable)
	a.metrics.GaugesBy("replicas_behind", "Voting replicas on a running node that do not respond or lag far behind, in the shards that this node leads.",
		"follower", a.countReplicasBehind)
	a.metrics.GaugesBy("raft_follower_lag_entries", "Committed log entries that a node has not acknowledged, summed over the shards that this node leads.",
		"follower", a.readFollowerLags)
	const elections = "Leader elections that this node has won. An election is planned if the previous leader handed the shard over."
	a.metrics.CounterOf("raft_elections_total", elections, "kind", "planned", func() float64 { return float64(a.engine.Stats().Handovers) })
	a.metrics.CounterOf("raft_elections_total", elections, "kind", "unplanned", func() float64 { return float64(a.engine.Stats().Elections) })
}

// reportedLayout returns all nodes, and the shards that this node's metrics describe.
func (a *App) reportedLayout() (layout api.Layout, err error) {
	if layout.Nodes, err = a.cluster().Nodes(context.Background()); err != nil {
		return layout, err
	}
	layout.Shards, err = a.cluster().ReportedShards()
	return layout, err
}

func (a *App) countReplicasBehind() map[string]float64 {
	layout, err := a.reportedLayout()
	if err != nil {
		return nil
	}
	counts := map[string]float64{}
	for _, n := range layout.Nodes {
		counts[n.Name] = float64(health.CountBehind(&layout, n.Name))
	}
	return counts
}

func (a *App) readFollowerLags() map[string]float64 {
	ctx, cancel := context.WithTimeout(context.Background(), scrapePatience)
	defer cancel()
	byName := map[string]float64{a.name(): 0}
	if a.peers == nil {
		return byName
	}
	nodes, err := a.peers.Nodes()
	if err != nil {
		return nil
	}
	lags, err := a.engine.FollowerLags(ctx)
	if err != nil {
		return nil
	}
	for _, n := range nodes {
		byName[n.Name] += float64(lags[n.ID])
	}
	return byName
}

// measureDevices registers the number of registered devices, which is counted until ctx is done.
func (a *App) measureDevices(ctx context.Context) {
	counter := a.registered
	a.sweeping.Go(func() { counter.Run(ctx) })
	a.metrics.GaugeSeries("devices_registered", "Devices with a current LwM2M registration, in the shards that this node leads. Sum over all nodes.", nil,
		func() []metrics.Series {
			ctx, cancel := context.WithTimeout(ctx, scrapePatience)
			defer cancel()
			if count, known := counter.Count(ctx); known {
				return []metrics.Series{{Value: float64(count)}}
			}
			return nil
		})
}
