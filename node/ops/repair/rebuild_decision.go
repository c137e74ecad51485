package repair

import (
	"fmt"
	"slices"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// RebuildRequest asks for the permission to rebuild a node. It travels as JSON (docs/formats/peers.md).
type RebuildRequest struct {
	Node     ids.Node `json:"node,string"`
	Cause    string   `json:"cause"`
	Obstacle string   `json:"obstacle,omitempty"` // of the previous decision
}

// RebuildDecision is the response of the system group's leader.
type RebuildDecision struct {
	IsPermitted bool   `json:"permitted,omitempty"`
	Obstacle    string `json:"obstacle,omitempty"` // completes "because …"
	IsFinal     bool   `json:"final,omitempty"`    // waiting does not help
}

// RebuildFacts is what the leader of the system group knows when it decides.
type RebuildFacts struct {
	Node          ids.Node
	IsLeaving     bool // the node is being drained, or was removed
	IsHealingOn   bool
	LastPermitted ids.Node
	Groups        []shards.Status // from their leaders, where there are any
	Health        health.Model
}

// DecideRebuild permits a rebuild if no other one is running, and all of the node's groups are safe without it.
func DecideRebuild(f RebuildFacts) RebuildDecision {
	switch {
	case !f.IsHealingOn:
		return RebuildDecision{Obstacle: "--repair-after is off at the leader of the system group", IsFinal: true}
	case f.IsLeaving:
		return RebuildDecision{Obstacle: "the node is being drained or was removed", IsFinal: true}
	case f.isAnotherRunning():
		return RebuildDecision{Obstacle: "another node is being rebuilt"}
	}
	for _, g := range f.Groups {
		if !f.isSafeWithoutNode(g) {
			return RebuildDecision{Obstacle: fmt.Sprintf("shard %s has no intact majority on other nodes", api.ShardName(g.Shard))}
		}
	}
	return RebuildDecision{IsPermitted: true}
}

// isAnotherRunning reports whether the last permitted node still has a vote, and has not returned with its old data.
func (f RebuildFacts) isAnotherRunning() bool {
	report, isRunning := f.Health.Reports[f.LastPermitted]
	if f.LastPermitted == f.Node || isRunning && !report.NeedsRebuild() {
		return false
	}
	return slices.ContainsFunc(f.Groups, func(g shards.Status) bool { return slices.Contains(g.Voters, f.LastPermitted) })
}

// isSafeWithoutNode reports whether other nodes form a current majority of a group, with an intact leader. A
// follower with a damaged table counts, because it has the log and is repaired from that leader.
func (f RebuildFacts) isSafeWithoutNode(g shards.Status) bool {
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
