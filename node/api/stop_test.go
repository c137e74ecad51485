package api

import (
	"strings"
	"testing"
)

// Node b may stop only while a and c can commit without it.
func TestStopNeedsAWorkingMajority(t *testing.T) {
	outdated := Finding{Code: FindingOutdatedData, Sentence: "Its disk was set back.", Cure: "Replace it."}
	for want, c := range map[string]struct {
		nodes  []Node
		behind []string
	}{
		"":                                   {[]Node{{Name: "c", State: "up"}}, []string{"b"}},
		"until node c has caught up":         {[]Node{{Name: "c", State: "up"}}, []string{"c"}},
		"Its disk was set back. Replace it.": {[]Node{{Name: "c", State: "down", Finding: outdated}}, []string{"c"}},
		"would lose its majority":            {[]Node{{Name: "c", State: "down"}, {Name: "c", State: "foreign"}, {Name: "c", State: "joining"}}, nil},
	} {
		l := Layout{
			Nodes:  append([]Node{{Name: "a", State: "up"}, {Name: "b", State: "up"}}, c.nodes...),
			Shards: []ShardGroup{{Shard: "0", Leader: "a", Voters: []string{"a", "b", "c"}, Behind: c.behind}},
		}
		if got := l.AgainstStop("b"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Node c may be removed only while its shards have a majority without it.
func TestRemoveKeepsNeededVotes(t *testing.T) {
	all := []string{"a", "b", "c"}
	for _, tc := range []struct {
		b, c  string
		shard ShardGroup
		want  string
	}{
		{"up", "down", ShardGroup{Voters: all}, ""},
		{"down", "down", ShardGroup{Voters: all}, "unsafe-recover"},
		{"down", "down", ShardGroup{RemoteVoters: all, Wanted: []string{"a", "b", "d"}}, "unsafe-recover"}, // it is being moved
		{"down", "down", ShardGroup{Wanted: []string{"a", "b", "d"}}, "unsafe-recover"},
		{"down", "down", ShardGroup{RemoteVoters: []string{"a", "b", "d"}}, ""},
		{"down", "down", ShardGroup{Wanted: all}, "unsafe-recover"},
		{"down", "down", ShardGroup{Voters: []string{"a"}, Wanted: all}, ""}, // it was recovered
		{"up", "down", ShardGroup{Voters: []string{"c"}, Learners: []string{"a"}}, "the shard's last copy"},
		{"up", "draining", ShardGroup{Voters: []string{"c"}, Learners: []string{"a"}}, "dormouse drain c --wait"},
	} {
		l := Layout{Nodes: []Node{{Name: "a", State: "up"}, {Name: "b", State: tc.b}, {Name: "c", State: tc.c}}, Shards: []ShardGroup{tc.shard}}
		if got := l.AgainstRemove("c"); !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%+v: got %q", tc, got)
		}
	}
}
