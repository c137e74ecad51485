package health

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dormouse/node/api"
)

// layout builds a cluster of the nodes a, b, c and so on. Each node is written as STATE or STATE@ZONE. Each shard,
// beginning with the system group, is written as VOTERS/LEARNERS/WANTED/BEHIND, and is led by its first voter.
func layout(nodes, shards string) *api.Layout {
	l := &api.Layout{}
	for i, n := range strings.Fields(nodes) {
		state, zone, _ := strings.Cut(n, "@")
		l.Nodes = append(l.Nodes, api.Node{Name: string(rune('a' + i)), State: state, Zone: zone})
	}
	for i, s := range strings.Fields(shards) {
		parts := strings.Split(s+"///", "/")
		names := func(part int) []string { return strings.Split(parts[part], "") }
		l.Shards = append(l.Shards, api.ShardGroup{
			Shard: strconv.Itoa(i - 1), Leader: parts[0][:min(1, len(parts[0]))], Voters: names(0), Learners: names(1), Wanted: names(2), Behind: names(3),
		})
	}
	l.Shards[0].Shard = systemGroup
	return l
}

func TestCounts(t *testing.T) {
	type counts struct{ heldByC, missing, unavailable, behindOnC int }
	for name, tc := range map[string]struct {
		nodes, shards string
		want          counts
	}{
		"healthy":                    {"up up up", "abc abc//abc", counts{1, 0, 0, 0}},
		"down":                       {"up up down", "abc abc//abc/c", counts{1, 1, 0, 0}},
		"lagging":                    {"up up up", "abc abc//abc/c", counts{1, 0, 0, 1}},
		"majority lost":              {"up down down", "abc abc//abc", counts{1, 2, 2, 0}},
		"all replicas lost":          {"up down down down", "a //bcd", counts{1, 3, 1, 0}},
		"joining":                    {"up up up up", "abd/c abd/c/abc/c abd//abc", counts{0, 0, 0, 0}},
		"draining to a dead node":    {"up up draining down", "abc abc//abd", counts{1, 0, 0, 0}},
		"demoted":                    {"up up draining up", "abd/c abd/c/abd", counts{1, 0, 0, 0}},
		"repairing":                  {"up up up down", "abc abd/c/abc/cd", counts{0, 1, 0, 0}},
		"a removed node votes":       {"up up up", "abc abx//abc", counts{0, 1, 0, 0}},
		"the second of two":          {"up up up", "a a/c/ac", counts{1, 0, 0, 0}},
		"the second of two, copying": {"up up up", "a a/c/ac/c", counts{0, 1, 0, 0}},
		"the second of two, down":    {"up up down", "a a/c/ac/c", counts{1, 1, 0, 0}},
	} {
		l := layout(tc.nodes, tc.shards)
		if got := (counts{CountHeld(l, "c"), CountMissing(l), CountUnavailable(l), CountBehind(l, "c")}); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

func TestTolerance(t *testing.T) {
	for name, tc := range map[string]struct{ nodes, shards, silent, needed, says string }{
		"three zones":             {"up@x up@y up@z", "abc abc", "", "[] []", "any one zone."},
		"one zone":                {"up@x up@x up@x", "abc abc", "", "[] [x]", "It cannot"},
		"system votes in a zone":  {"up@x up@y up@z up@x up@x", "abcde abc", "", "[] [x]", "any one zone except x."},
		"only the plan is spread": {"up@x up@y up@z up@x", "abc abd/c/abc", "", "[] [x]", "any one node."},
		"a lagging voter":         {"up up up", "abc abc///c", "", "[a b] []", "of node c, but of no other node."},
		"a lagging learner":       {"up up up up", "abc abc/d//d", "", "[] []", "any one node."},
		"a silent voter":          {"up up up", "abc abc", "b", "[a c] []", "of node b,"},
		"a zone is down":          {"up@x up@y down@z", "abc abc", "", "[a b] [x y]", "The cluster cannot"},
		"a stopping voter":        {"up up leaving up up", "abcde abc", "", "[a b] []", "except a or b."},
		"repaired":                {"up up down up", "abd/c abd", "", "[] []", "any one node."},
		"four voters, one down":   {"up up down up", "abd abcd", "", "[a b d] []", "cannot"},
		"two nodes":               {"up up", "a/b b/a", "", "[a b] []", "cannot"},
		"unknown voters":          {"up up up", "abc //abc", "", "[a b c] []", "unavailable already"},
	} {
		got := AssessTolerance(layout(tc.nodes, tc.shards), strings.Fields(tc.silent))
		if fmt.Sprint(got.NeededNodes, got.NeededZones) != tc.needed || !strings.Contains(got.Sentence, tc.says) {
			t.Errorf("%s: got %+v, want %s and %q", name, got, tc.needed, tc.says)
		}
	}
}

func TestANodeThatTheOthersDependOnIsNeeded(t *testing.T) {
	for _, s := range []api.ShardGroup{{BrokenLinks: [][2]string{{"b", "c"}}}, {Damaged: []string{"b"}, Differing: []string{"c"}}} {
		s.Shard, s.Leader, s.Voters = "0", "a", []string{"a", "b", "c"}
		l := api.Layout{Nodes: []api.Node{{Name: "a", State: "up"}, {Name: "b", State: "up"}, {Name: "c", State: "up"}}, Shards: []api.ShardGroup{s}}
		if needed := AssessTolerance(&l, nil).NeededNodes; !slices.Equal(needed, []string{"a"}) || l.AgainstStop("a") == "" || l.AgainstStop("b") != "" {
			t.Errorf("%+v: the needed nodes are %v, and stops get %q and %q", s, needed, l.AgainstStop("a"), l.AgainstStop("b"))
		}
	}
}
