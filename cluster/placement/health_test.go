package placement

import (
	"slices"
	"testing"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

func healthyCluster(size int) (c Cluster) {
	for id := range size {
		c.Members = append(c.Members, Member{ID: ids.Node(id + 1), Up: true, Settled: true})
	}
	return c
}

func TestMovesFollowHealth(t *testing.T) {
	unfit := func(ids.Shard) int { return 1 }
	three := shards.Status{Leader: 1, Voters: []ids.Node{1, 2, 3}}
	with := func(learner ids.Node, behind ...ids.Node) shards.Status {
		return shards.Status{Leader: 1, Voters: three.Voters, Learners: []ids.Node{learner}, Behind: behind}
	}
	for name, c := range map[string]struct {
		change func(m []Member)
		group  shards.Status
		wanted ring.Holders
		want   []ring.Move
	}{
		"an unfit leader":        {func(m []Member) { m[0].Handicap, m[1].Handicap = unfit, unfit }, three, ring.Holders{1, 2, 3}, []ring.Move{{Kind: ring.Transfer, Node: 3}}},
		"no better voter runs":   {func(m []Member) { m[0].Handicap, m[1].Handicap, m[2].Up = unfit, unfit, false }, three, ring.Holders{1, 2, 3}, nil},
		"an unfit favourite":     {func(m []Member) { m[1].Handicap = unfit }, three, ring.Holders{2, 1, 3}, nil},
		"enough room":            {func(m []Member) { m[3].Room = new(int64(201)) }, three, ring.Holders{1, 2, 4}, []ring.Move{{Kind: ring.AddLearner, Node: 4}}},
		"too little room":        {func(m []Member) { m[3].Room = new(int64(200)) }, three, ring.Holders{1, 2, 4}, nil},
		"no report yet":          {func(m []Member) { m[3].AwaitsReport = true }, three, ring.Holders{1, 2, 4}, nil},
		"the room has run out":   {func(m []Member) { m[3].Room = new(int64) }, with(4, 4), ring.Holders{1, 2, 4}, []ring.Move{{Kind: ring.Remove, Node: 4}}},
		"a diverged one is kept": {func(m []Member) { m[3].Diverged = []ids.Shard{0} }, with(4), ring.Holders{1, 2, 3}, nil},
	} {
		cluster := healthyCluster(4)
		c.change(cluster.Members)
		l := Leader{Groups: []shards.Status{c.group}, ShardBytes: func(ids.Shard) int64 { return 100 }}
		if got := append(cluster.Handovers(l.Groups), cluster.Moves(ring.Topology{Shards: []ring.Holders{c.wanted}}, l)...); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestZonesOverloadNoNodeWhileTheyAreAddedOrRemoved(t *testing.T) {
	f := Facts{Cluster: healthyCluster(6), Topology: ring.Topology{Replicas: 3, Shards: make([]ring.Holders, 8)}}
	for step, zone := range []string{"", "a", "a", "b", "b", "c", "c", "", "", "", "", "", ""} {
		f.Members[step%6].Zone = zone
		next, _, err := new(Planner).Plan(f)
		for _, load := range next.Loads() {
			if load.Replicas != 4 {
				t.Errorf("step %d: %+v", step, load)
			}
		}
		if usesZones := next.Nodes[1].Zone != ""; err != nil || usesZones != (step >= 6 && step < 12) {
			t.Errorf("step %d: %v, %v", step, next.Nodes, err)
		}
		f.Topology = next
	}
}

func TestLeadershipGoesAroundABrokenLink(t *testing.T) {
	unfit := func(ids.Shard) int { return 1 }
	c := Cluster{Members: []Member{
		{ID: 1, Up: true, CutOff: []ids.Node{2}}, {ID: 2, Up: true, CutOff: []ids.Node{1}, Handicap: unfit}, {ID: 3, Up: true, Handicap: unfit},
	}}
	for _, step := range []struct{ leader, behind, heir ids.Node }{{2, 1, 3}, {3, 1, 0}, {3, 0, 1}} {
		var heir ids.Node
		for _, m := range c.Handovers([]shards.Status{{Leader: step.leader, Voters: []ids.Node{1, 2, 3}, Behind: []ids.Node{step.behind}}}) {
			heir = m.Node
		}
		if heir != step.heir {
			t.Errorf("%+v: the heir is %v", step, heir)
		}
	}
}
