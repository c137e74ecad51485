package health

import (
	"maps"
	"slices"

	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// AssessTolerance determines which single node, and which single zone, the cluster can lose now. A loss is
// tolerated if every shard and the system group keep a majority of voters that are running, up to date and connected.
// The planned placement plays no part. The nodes in silent appear to run but do not respond, so their votes are not
// relied on.
func AssessTolerance(l *api.Layout, silent []string) api.Tolerance {
	t := api.Tolerance{ExpendableNodes: []string{}, NeededNodes: []string{}, ExpendableZones: []string{}, NeededZones: []string{}}
	var running []string
	zones := map[string][]string{}
	for _, n := range l.Nodes {
		if l.Runs(n.Name) && n.State != "joining" && n.State != "foreign" { // a stranger may have a member's name
			running = append(running, n.Name)
			zones[n.Zone] = append(zones[n.Zone], n.Name)
		}
	}
	delete(zones, "")
	isServing := len(l.Shards) > 0 && CountUnavailable(l) == 0
	canLose := func(lost ...string) bool {
		return isServing && !slices.ContainsFunc(l.Shards, func(s api.ShardGroup) bool {
			isAffected := false
			var remaining []string
			for _, name := range s.Voters {
				if slices.Contains(lost, name) {
					isAffected = true
				} else if slices.Contains(running, name) && !slices.Contains(s.Behind, name) && !slices.Contains(silent, name) {
					remaining = append(remaining, name)
				}
			}
			return isAffected && !s.CanElect(remaining)
		})
	}
	for _, name := range running {
		if canLose(name) {
			t.ExpendableNodes = append(t.ExpendableNodes, name)
		} else {
			t.NeededNodes = append(t.NeededNodes, name)
		}
	}
	for _, zone := range slices.Sorted(maps.Keys(zones)) {
		if canLose(zones[zone]...) {
			t.ExpendableZones = append(t.ExpendableZones, zone)
		} else {
			t.NeededZones = append(t.NeededZones, zone)
		}
	}
	if !isServing {
		t.Sentence = "Some shards are unavailable already, so do not stop any node."
		return t
	}
	t.Sentence = "The cluster " + describeLosses("node", t.ExpendableNodes, t.NeededNodes)
	if len(zones) > 0 {
		t.Sentence += " It " + describeLosses("zone", t.ExpendableZones, t.NeededZones)
	}
	return t
}

// describeLosses returns the predicate of a sentence about the nodes or zones that may fail. It names the shorter
// of the two lists.
func describeLosses(noun string, expendable, needed []string) string {
	const loss = " currently tolerate the failure or shutdown of "
	switch {
	case len(expendable) == 0:
		return "cannot" + loss + "any " + noun + "."
	case len(needed) == 0:
		return "can" + loss + "any one " + noun + "."
	case len(expendable) < len(needed):
		return "can" + loss + noun + " " + human.Or(expendable) + ", but of no other " + noun + "."
	}
	return "can" + loss + "any one " + noun + " except " + human.Or(needed) + "."
}
