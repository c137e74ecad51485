package peers

import (
	"testing"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// localReplicas is an engine with the given replicas.
type localReplicas struct {
	engine
	statuses map[ids.Shard]shards.Status
}

func (r *localReplicas) Status(shard ids.Shard) (shards.Status, bool) {
	s, here := r.statuses[shard]
	return s, here
}

func TestReachesLeader(t *testing.T) {
	const self, healthy, dead, disconnected = 1, 2, 3, 4
	for name, c := range map[string]struct {
		replica          shards.Status // of shard 3; without a term, the node has no replica
		announced        lead
		isStranger, want bool
	}{
		"only the system group has a leader":   {},
		"the node leads":                       {replica: shards.Status{Leader: self, Term: 7}, want: true},
		"the replica knows the leader":         {replica: shards.Status{Leader: healthy, Term: 7}, want: true},
		"a leader has announced itself":        {announced: lead{node: healthy, term: 7}, want: true},
		"the replica has missed an election":   {replica: shards.Status{Leader: dead, Term: 6}, announced: lead{node: healthy, term: 7}, want: true},
		"an election follows the announcement": {replica: shards.Status{Term: 8}, announced: lead{node: healthy, term: 7}},
		"a learner remembers a dead leader":    {replica: shards.Status{Leader: dead, Term: 7}},
		"a learner's leader has resigned":      {replica: shards.Status{Leader: healthy, Term: 7}, announced: lead{node: healthy, term: 7, over: true}},
		"only gossip reaches the leader":       {announced: lead{node: disconnected, term: 7}},
		"the node has not been accepted":       {announced: lead{node: healthy, term: 7}, isStranger: true},
	} {
		statuses := map[ids.Shard]shards.Status{}
		if !c.isStranger {
			statuses[ids.System] = shards.Status{Leader: healthy, Term: 2}
		}
		if c.replica.Term != 0 {
			statuses[3] = c.replica
		}
		p := &Peers{
			o: Options{Self: wire.Node{ID: self}, Shards: 6}, engine: &localReplicas{statuses: statuses}, leads: map[ids.Shard]lead{3: c.announced},
			nodes: map[ids.Node]*node{healthy: newNode(true), dead: {}, disconnected: newNode(true)},
		}
		if got := p.reachesLeader(func(n ids.Node) bool { return n == healthy || n == dead }); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyTheLeaderConfirmsCatchingUp(t *testing.T) {
	voters := []ids.Node{1, 2, 3}
	p := &Peers{o: Options{Self: wire.Node{ID: 1}}, engine: &localReplicas{statuses: map[ids.Shard]shards.Status{0: {}}}}
	for _, isFromLeader := range []bool{false, true} {
		view := ShardView{Status: shards.Status{Leads: isFromLeader, Voters: voters}}
		if got := p.hasPlannedRole(view, ring.Wanted{Voters: voters}); got != isFromLeader {
			t.Errorf("the status comes from the leader: %v, but the node has caught up: %v", isFromLeader, got)
		}
	}
}
