package peers

import (
	"slices"
	"testing"

	"dormouse/cluster/placement"
	"dormouse/codec/ids"
	"dormouse/node/ops/health"
)

func TestEveryReplicaOfADisputedShardIsKept(t *testing.T) {
	leader := health.Report{Node: 1, Sequence: 1, Condition: health.Condition{Disputed: []ids.Shard{5}}}
	model := health.NewModel(3, leader, health.Report{Node: 2, Sequence: 1})
	for id := ids.Node(1); id <= 3; id++ {
		m := withHealth(placement.Member{ID: id}, model)
		if !slices.Equal(m.Diverged, []ids.Shard{5}) {
			t.Errorf("the planner keeps the shards %v on node %d", m.Diverged, id)
		}
	}
}
