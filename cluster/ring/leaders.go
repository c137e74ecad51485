package ring

import "slices"

// BalanceLeaders returns t with its preferred leaders chosen as Replan chooses them, but without moving any
// replica. The version stays the same. Every holder must be one of t.Nodes.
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
	t.Shards = p.holders(p.leaders())
	return t
}
