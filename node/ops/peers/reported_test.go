package peers

import (
	"testing"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

func TestKnownLeader(t *testing.T) {
	const self, running, dead = 1, 2, 3
	for name, tc := range map[string]struct {
		local     shards.Status
		announced lead
		want      ids.Node
	}{
		"this node":                         {shards.Status{Leads: true, Leader: self, Term: 8}, lead{node: running, term: 7}, self},
		"announced":                         {shards.Status{}, lead{node: running, term: 7}, running},
		"not announced yet":                 {shards.Status{Leader: running, Term: 8}, lead{node: dead, term: 7}, running},
		"the leader has lost its majority":  {shards.Status{Term: 7}, lead{node: running, term: 7, over: true}, 0},
		"a learner remembers a dead leader": {shards.Status{Leader: dead, Term: 7}, lead{node: dead, term: 7}, 0},
		"an election":                       {shards.Status{Term: 8}, lead{node: running, term: 7}, 0},
	} {
		p := &Peers{
			o: Options{Self: wire.Node{ID: self}}, engine: &group{status: tc.local, here: tc.local.Term > 0},
			nodes: map[ids.Node]*node{running: newNode(true), dead: {}}, leads: map[ids.Shard]lead{0: tc.announced},
		}
		if got := p.KnownLeader(0); got != tc.want {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
