package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

// clusterOf has one member for each letter, which names its zone. The IDs count from 1. A capital letter is a lost node.
func clusterOf(zones string) Cluster {
	c := Cluster{Outages: Outages{}}
	for i, zone := range zones {
		id, isUp := ids.Node(i+1), unicode.IsLower(zone)
		c.Members = append(c.Members, Member{ID: id, Zone: strings.ToLower(string(zone)), Up: isUp, Settled: isUp})
		c.Outages[id] = Outage{Lost: !isUp}
	}
	return c
}

// nodesOf returns the IDs that the digits name.
func nodesOf(digits string) (nodes []ids.Node) {
	for _, digit := range digits {
		nodes = append(nodes, ids.Node(digit-'0'))
	}
	return nodes
}

func TestVotesOfTheSystemGroup(t *testing.T) {
	for _, tc := range []struct{ zones, voters, want string }{
		{"ab", "1", "1"},
		{"aaaa", "1", "123"},
		{"aaaaaa", "123", "12345"},
		{"abcaa", "12345", "123"},
		{"abcaab", "12345", "12346"},
		{"abcaabc", "12345", "12346"},
		{"aaabc", "123", "145"},
		{"aaaaabb", "12345", "12367"},
		{"aaabcd", "12345", "12456"},
		{"aaA", "123", "123"},
		{"aaaaA", "12345", "123"},
		{"abcAb", "12345", "123"},
		{"abCabc", "12345", "12456"},
		{"abCabC", "12345", "12453"},
	} {
		got := clusterOf(tc.zones).SystemWanted(shards.Status{Leader: 1, Voters: nodesOf(tc.voters)})
		if !slices.Equal(got.Voters, nodesOf(tc.want)) {
			t.Errorf("%+v: the voters are %d", tc, got.Voters)
		}
	}
}

func TestNextMove(t *testing.T) {
	for name, tc := range map[string]struct{ zones, voters, learners, behind, wanted, move string }{
		"the failed zone is served first":        {"abCbc", "123", "", "3", "145", "add learner 5"},
		"one copy at a time":                     {"abCbc", "123", "5", "35", "145", ""},
		"a target that is down holds up nothing": {"abcBc", "123", "4", "4", "145", "add learner 5"},
		"the voter of the doubled zone goes":     {"abcbc", "1235", "", "", "145", "demote 3"},
		"the failed voter goes first":            {"aaAaa", "1234", "", "3", "145", "demote 3"},
		"a voter stays while it is needed":       {"aaAa", "1234", "", "34", "134", ""},
		"the leader hands over before it goes":   {"aAaa", "1234", "", "2", "234", "lead by 3"},
		"a transfer waits for a copy":            {"aaaa", "123", "4", "4", "214", ""},
		"but not after a failure":                {"aaAa", "123", "4", "34", "214", "lead by 2"},
	} {
		s := shards.Status{Leader: 1, Voters: nodesOf(tc.voters), Learners: nodesOf(tc.learners), Behind: nodesOf(tc.behind)}
		got := ""
		for _, m := range clusterOf(tc.zones).Moves(ring.Topology{Shards: []ring.Holders{nodesOf(tc.wanted)}}, Leader{Groups: []shards.Status{s}}) {
			got += fmt.Sprintf("%v %d", m.Kind, m.Node)
		}
		if got != tc.move {
			t.Errorf("%s: got %q, want %q", name, got, tc.move)
		}
	}
}

func TestMovesOfVotes(t *testing.T) {
	for name, tc := range map[string]struct{ zones, voters, learners, wanted, move string }{
		"a failed voter is replaced":   {"aaAa", "123", "4", "124", "replace 4 3"},
		"a running voter is replaced":  {"abcc", "123", "4", "124", "replace 4 3"},
		"the leader hands over first":  {"aaaa", "123", "4", "234", "lead by 2 0"},
		"the only vote moves":          {"aa", "1", "2", "2", "replace 2 1"},
		"a group grows by two":         {"aaa", "1", "23", "123", "promote 2 3"},
		"and waits for both":           {"aaA", "1", "23", "123", ""},
		"a group shrinks by two":       {"aaaaa", "12345", "", "123", "demote 4 5"},
		"but keeps its spare vote":     {"aaAaa", "12345", "", "123", ""},
		"two replicas keep both votes": {"aaA", "123", "", "12", "demote 3 0"},
		"also afterwards":              {"aa", "12", "", "12", ""},
		"a zone stays dispensable":     {"aabbA", "123", "45", "145", "replace 4 3"},
	} {
		c := clusterOf(tc.zones)
		s := shards.Status{Leader: 1, Voters: nodesOf(tc.voters), Learners: nodesOf(tc.learners)}
		got := ""
		for _, m := range c.Moves(ring.Topology{Shards: []ring.Holders{nodesOf(tc.wanted)}}, Leader{Groups: []shards.Status{s}}) {
			got += fmt.Sprintf("%v %d %d", m.Kind, m.Node, m.Other)
		}
		if got != tc.move {
			t.Errorf("%s: got %q, want %q", name, got, tc.move)
		}
	}
}

func TestACopyCountsUntilItHasEnded(t *testing.T) {
	var topology ring.Topology
	l := Leader{Pending: map[ids.Shard]ring.MoveKind{2: ring.AddLearner}}
	for shard := range ids.Shard(8) {
		topology.Shards = append(topology.Shards, nodesOf("124"))
		l.Groups = append(l.Groups, shards.Status{Shard: shard, Leader: 1, Voters: nodesOf("123")})
	}
	for i := range 2 {
		l.Groups[i].Learners, l.Groups[i].Behind = nodesOf("4"), nodesOf("4")
	}
	l.Groups[6].Voters = nodesOf("125")
	want := []ring.Move{{Shard: 6, Kind: ring.AddLearner, Node: 4}}
	if got := clusterOf("aaaaA").Moves(topology, l); !slices.Equal(got, want) {
		t.Errorf("with three copies under way, the moves are %v, want %v", got, want)
	}
}
