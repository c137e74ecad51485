package api

import (
	"strings"
	"testing"
)

// The question is always whether node a may go. Nodes are a, b, c and so on.
func TestTakingANodeAway(t *testing.T) {
	for _, c := range []struct {
		states, voters    string
		mayStop, mayDrain bool
	}{
		{"alone", "a", false, false},
		{"up up", "a b", false, true},
		{"up draining", "a", false, false},
		{"up up up", "a b c", true, true},
		{"up up up", "", false, true},
		{"up up down", "a b c", false, false},
		{"up up leaving", "a b c", false, false},
		{"draining up up", "b c", true, true},
		{"up up up down", "a b d", false, true},
		{"up up up down down", "a b c", true, false},
	} {
		l := Layout{Shards: []ShardGroup{{Shard: "0", Voters: strings.Fields(c.voters)}}}
		for i, state := range strings.Fields(c.states) {
			l.Nodes = append(l.Nodes, Node{Name: string(rune('a' + i)), State: state, Replicas: 1})
		}
		if stop, drain := l.AgainstStop("a"), l.AgainstDrain("a"); (stop == "") != c.mayStop || (drain == "") != c.mayDrain {
			t.Errorf("%+v: against a stop %q, against a drain %q", c, stop, drain)
		}
	}
}

func TestOnlyADrainThatCostsRedundancyNeedsAConfirmation(t *testing.T) {
	for _, c := range []struct {
		states, zones string // of the nodes, of which the first is drained
		want          bool
	}{
		{"up up up up", "xxxx", false},
		{"up up up", "xxx", true},
		{"up up", "xx", true},
		{"down up up", "xxx", false},
		{"draining up up", "xxx", false},
		{"up draining up up", "xxxx", true},
		{"up up up up", "xyzz", true},
		{"up up up up", "zzxy", false},
		{"up up up up", "wxyz", false},
	} {
		var l Layout
		for i, state := range strings.Fields(c.states) {
			name := string(rune('a' + i))
			l.Nodes = append(l.Nodes, Node{Name: name, ID: name + "1", State: state, Zone: c.zones[i : i+1]})
		}
		if got := l.EffectsOfDrain("a"); (len(got) > 0) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
