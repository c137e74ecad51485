package metrics

import (
	"context"
	"time"

	"dormouse/cluster/shards"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/node/ops/peers"
)

// ClusterView describes the nodes, and the shards that this node reports.
type ClusterView interface {
	Nodes(context.Context) ([]api.Node, error)
	ReportedShards() ([]api.ShardGroup, error)
}

// Members is the source of the metrics about the state of nodes and replicas. A single node has them too.
type Members struct {
	Name    string // of this node
	Cluster ClusterView
	Engine  *shards.Engine
	Peers   *peers.Peers // nil for a single node
}

// MeasureMembers registers the metrics about the state of nodes and replicas.
func (r *Registry) MeasureMembers(m Members) {
	m.measureReplicas(r)
	m.measureStates(r)
	m.measureRepair(r)
}

// ScrapePatience is how long a scrape waits for a value that depends on the disk.
const ScrapePatience = time.Second

// measureReplicas registers the metrics about the state of the shards. Each shard is counted by one node, so
// that the values can be summed over the cluster. A value that cannot be determined is left out of the scrape.
func (m Members) measureReplicas(r *Registry) {
	gauge := func(name, help string, count func(*api.Layout) int) {
		r.GaugeSeries(name, help, nil, func() []Series {
			layout, err := m.reportedLayout()
			if err != nil {
				return nil
			}
			return []Series{{Value: float64(count(&layout))}}
		})
	}
	gauge("replicas_missing", "Replicas that the shards should have but do not have on running nodes. Sum over all nodes.", health.CountMissing)
	gauge("shards_unavailable", "Shards without a leader or a majority, including the system group. Sum over all nodes.", health.CountUnavailable)
	r.GaugesBy("replicas_behind", "Voting replicas on a running node that do not respond or lag far behind, in the shards that this node leads.",
		"follower", m.countReplicasBehind)
	r.GaugesBy("raft_follower_lag_entries", "Committed log entries that a node has not acknowledged, summed over the shards that this node leads.",
		"follower", m.readFollowerLags)
	const elections = "Leader elections that this node has won. An election is planned if the previous leader handed the shard over."
	r.CounterOf("raft_elections_total", elections, "kind", "planned", func() float64 { return float64(m.Engine.Stats().Handovers) })
	r.CounterOf("raft_elections_total", elections, "kind", "unplanned", func() float64 { return float64(m.Engine.Stats().Elections) })
}

// reportedLayout returns all nodes, and the shards that this node's metrics describe.
func (m Members) reportedLayout() (layout api.Layout, err error) {
	if layout.Nodes, err = m.Cluster.Nodes(context.Background()); err != nil {
		return layout, err
	}
	layout.Shards, err = m.Cluster.ReportedShards()
	return layout, err
}

func (m Members) countReplicasBehind() map[string]float64 {
	layout, err := m.reportedLayout()
	if err != nil {
		return nil
	}
	counts := map[string]float64{}
	for _, n := range layout.Nodes {
		counts[n.Name] = float64(health.CountBehind(&layout, n.Name))
	}
	return counts
}

func (m Members) readFollowerLags() map[string]float64 {
	ctx, cancel := context.WithTimeout(context.Background(), ScrapePatience)
	defer cancel()
	byName := map[string]float64{m.Name: 0}
	if m.Peers == nil {
		return byName
	}
	nodes, err := m.Peers.Nodes()
	if err != nil {
		return nil
	}
	lags, err := m.Engine.FollowerLags(ctx)
	if err != nil {
		return nil
	}
	for _, n := range nodes {
		byName[n.Name] += float64(lags[n.ID])
	}
	return byName
}

func (m Members) measureStates(r *Registry) {
	for _, state := range []string{"alone", "up", "full", "failing", "draining", "leaving", "down", "joining", "foreign"} {
		r.GaugeOf("cluster_nodes", "Number of cluster nodes in each state, as seen by this node.", Labels{"state": state}, func() float64 {
			nodes, _ := m.Cluster.Nodes(context.Background()) // empty while the members cannot be read
			return Count(nodes, func(n api.Node) bool { return n.State == state })
		})
	}
}

func (m Members) measureRepair(r *Registry) {
	for _, state := range []string{api.RepairWaiting, api.RepairRunning, api.RepairBlocked, api.RepairDone, api.RepairOff} {
		r.GaugeOf("cluster_repairs", "Number of nodes that are down, by the state of the repair of their replicas.", Labels{"state": state}, func() float64 {
			nodes, _ := m.Cluster.Nodes(context.Background()) // empty while the members cannot be read
			return Count(nodes, func(n api.Node) bool { return n.Repair.State == state })
		})
	}
}
