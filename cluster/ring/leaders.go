package ring

import "slices"

// BalanceLeaders returns a copy of t in which the shards' preferred leaders are balanced across the nodes. The
// placement of replicas and the version stay the same. Every node that holds a replica must be listed in t.Nodes.
func BalanceLeaders(t Topology) Topology {
	nodes := slices.Clone(t.Nodes)
	for i := range nodes {
		nodes[i].Standby = nodes[i].Standby || nodes[i].Draining
	}
	p := newPlan(t, nodes)
	for shard, holders := range t.Shards {
		for _, id := range holders {
			p.held[shard] = append(p.held[shard], p.at(id))
		}
	}
	// The leaders are chosen by the same rules as in Replan.
	t.Shards = p.holders(p.leaders())
	return t
}
