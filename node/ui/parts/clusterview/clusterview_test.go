package clusterview

import (
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
)

// Nodes are a, b, c and d; both shards have the same copies. Those behind a slash have no vote.
func TestClusterInWords(t *testing.T) {
	for _, c := range []struct{ states, voters, wanted, says string }{
		{"alone", "a", "", "One node serves all devices. Add a second and a third"},
		{"up up up", "a b c", "a b c", "All 2 shards are served. " +
			"The cluster can currently tolerate the failure or shutdown of any one node"},
		{"up up down", "a b c", "a b c", "All 2 shards are served, but 2 of them lack a copy. Down: c."},
		{"up down down", "a b c", "a b c", "2 of 2 shards are not served. Down: b, c."},
		{"up up draining", "a/b", "a b", "All 2 shards are served. " +
			"The cluster can currently tolerate the failure or shutdown of any one node except a."},
		{"up up draining up", "a b c/d", "a b d", "All 2 shards are served. Shards are being moved."},
	} {
		var cluster State
		for i, state := range strings.Fields(c.states) {
			cluster.Nodes = append(cluster.Nodes, api.Node{Name: string(rune('a' + i)), State: state})
		}
		for _, name := range []string{"system", "0", "1"} {
			voters, learners, _ := strings.Cut(c.voters, "/")
			s := api.ShardGroup{
				Shard: name, Leader: "a", Voters: strings.Fields(voters), Learners: strings.Fields(learners),
				Wanted: strings.Fields(c.wanted),
			}
			cluster.Shards = append(cluster.Shards, s)
		}
		if got := cluster.Headline() + ". " + cluster.Advice(); !strings.HasPrefix(got, c.says) {
			t.Errorf("%s: %q, want %q", c.states, got, c.says)
		}
	}
}

func TestSummaryTellsTroubledNodesFromSilentOnes(t *testing.T) {
	started := time.Now()
	cluster := State{Statuses: map[string]api.NodeStatus{
		"a": {Started: started, Load: api.NodeLoad{Messages: 5}},
		"b": {Started: started, Conditions: []api.Condition{{Name: "shards", Detail: "A shard has no leader."}}},
		"c": {Missing: "The node does not respond."},
	}}
	cluster.Nodes = []api.Node{{Name: "a", State: "up"}, {Name: "b", State: "up"}, {Name: "c", State: "down"}}
	if got := cluster.Summary(); got != "2 of 3 nodes are responding, and 1 node reports a problem. 5 messages a second." {
		t.Error(got)
	}
}
