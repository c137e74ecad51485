package app

import (
	"slices"

	"dormouse/node/api"
)

// servingConditions returns the conditions under which a load balancer should send traffic to this node. A full disk
// is not among them, because the node still forwards requests, serves reads and accepts registration updates.
func (a *App) servingConditions() []api.Condition {
	disk := api.Condition{Name: "disk", Ready: true}
	if _, stuck := a.store.Stuck(); stuck && a.peers == nil {
		disk.Ready = false
		disk.Detail = "The disk does not respond."
	}
	if a.peers == nil {
		return []api.Condition{disk}
	}
	return append([]api.Condition{disk, a.leaderCondition()}, a.outOfService()...)
}

func (a *App) leaderCondition() api.Condition {
	if a.peers.ReachesLeader() {
		return api.Condition{Name: "cluster", Ready: true}
	}
	return api.Condition{Name: "cluster", Detail: "The node cannot reach the leader of any shard. Request /readyz for details."}
}

// partialReadiness returns the conditions of readiness, but tolerates shards without a leader as long as the node
// reaches the leader of another shard. The node must still have caught up, except while a lost majority may
// prevent that.
func (a *App) partialReadiness() []api.Condition {
	conditions := a.ready()
	i := slices.IndexFunc(conditions, func(c api.Condition) bool { return c.Name == "cluster" })
	if i < 0 {
		return conditions
	}
	if _, copying := a.peers.Copying(); !copying || conditions[i].Finding.Code == api.FindingNoMajority {
		conditions[i] = a.leaderCondition()
	}
	return conditions
}
