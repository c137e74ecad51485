package placement

import (
	"testing"
	"unicode"

	"dormouse/cluster/ring"
)

func TestForeseenObstacle(t *testing.T) {
	// Each letter is the zone of a node. A capital letter means that the node is down.
	for zones, want := range map[string]Obstacle{"aaA": NoNode, "abC": NoNode, "aaaA": 0, "aabB": 0, "aabC": NoZone, "aabbCC": NoZone, "abcC": 0, "abcD": 0} {
		var c Cluster
		for _, zone := range zones {
			c.Members = append(c.Members, Member{Zone: string(unicode.ToLower(zone)), Up: unicode.IsLower(zone)})
		}
		if got := c.ForeseenObstacle(3); got != want {
			t.Errorf("%s: the obstacle is %v, want %v", zones, got, want)
		}
	}
}

func TestARepairIsNotDoneWhileNoRunningNodeHasAShard(t *testing.T) {
	r := repair{Facts: Facts{Survey: NewSurvey()}, plan: ring.Topology{Shards: []ring.Holders{{1, 2, 4}}}}
	if remaining, obstacle := r.progress(3, nil); remaining != 1 || obstacle != NoMajority {
		t.Errorf("%d shards remain, with the obstacle %v", remaining, obstacle)
	}
}
