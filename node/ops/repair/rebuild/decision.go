// Package rebuild lets a member whose store is damaged start again empty, and copy its shards from the other nodes.
//
//	damage ─▶ the system group permits ─▶ Moving ─▶ Joining ─▶ Copying ─▶ the damaged files are deleted
//
// The node has forgotten its Raft votes, so it returns under a new ID, like a node that is started with --replace.
// Each phase is recorded outside the store before it begins, and can be repeated after a crash.
package rebuild

import (
	"fmt"
	"slices"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// Request asks for the permission to rebuild a node. It travels as JSON (docs/formats/peers.md).
type Request struct {
	Node     ids.Node `json:"node,string"`
	Cause    string   `json:"cause"`
	Obstacle string   `json:"obstacle,omitempty"` // of the previous decision
}

// Decision is the response of the system group's leader.
type Decision struct {
	IsPermitted bool   `json:"permitted,omitempty"`
	Obstacle    string `json:"obstacle,omitempty"` // completes "because …"
	IsFinal     bool   `json:"final,omitempty"`    // waiting does not help
}

// Facts is what the leader of the system group knows when it decides.
type Facts struct {
	Node          ids.Node
	IsLeaving     bool // the node is being drained, or was removed
	IsHealingOn   bool
	LastPermitted ids.Node
	Groups        []shards.Status // from their leaders, where there are any
	Health        health.Model
}

// Decide permits a rebuild if no other one is running, and all of the node's groups are safe without it.
func Decide(f Facts) Decision {
	switch {
	case !f.IsHealingOn:
		return Decision{Obstacle: "--repair-after is off at the leader of the system group", IsFinal: true}
	case f.IsLeaving:
		return Decision{Obstacle: "the node is being drained or was removed", IsFinal: true}
	case f.isAnotherRunning():
		return Decision{Obstacle: "another node is being rebuilt"}
	}
	for _, g := range f.Groups {
		if !f.isSafeWithoutNode(g) {
			return Decision{Obstacle: fmt.Sprintf("shard %s has no intact majority on other nodes", api.ShardName(g.Shard))}
		}
	}
	return Decision{IsPermitted: true}
}

// isAnotherRunning reports whether the last permitted node still has a vote, and has not returned with its old data.
func (f Facts) isAnotherRunning() bool {
	report, isRunning := f.Health.Reports[f.LastPermitted]
	if f.LastPermitted == f.Node || isRunning && !report.NeedsRebuild() {
		return false
	}
	return slices.ContainsFunc(f.Groups, func(g shards.Status) bool { return slices.Contains(g.Voters, f.LastPermitted) })
}

// isSafeWithoutNode reports whether other nodes form a current majority of a group, with an intact leader. A
// follower with a damaged table counts, because it has the log and is repaired from that leader.
func (f Facts) isSafeWithoutNode(g shards.Status) bool {
	if !g.Leads {
		return false // nobody knows for sure who is in the group
	}
	if !slices.Contains(g.Voters, f.Node) && !slices.Contains(g.Learners, f.Node) {
		return true
	}
	if slices.Contains(f.Health.Disputed(), g.Shard) {
		return false
	}
	current := 0
	for _, id := range g.Voters {
		r := f.Health.Reports[id]
		if id != f.Node && r.Sequence > 0 && !r.Disk.HasFailed() && !r.HasDiverged(g.Shard) && !slices.Contains(g.Behind, id) {
			current++
		}
	}
	return 2*current > len(g.Voters) && g.Leader != f.Node && f.Health.Reports[g.Leader].IsIntact(g.Shard)
}
