package consumption

import (
	"cmp"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/search"
)

// Groups holds the device groups that the caller may see, by their IDs.
type Groups map[ids.Object]Group

// Group is a device group. Parents may name objects that are not among the caller's Groups, which are ignored.
type Group struct {
	Name    string
	Parents []ids.Object
}

// childrenOf returns the groups directly below parent, or the topmost groups if parent is 0, sorted by name.
func (g Groups) childrenOf(parent ids.Object) (children []ids.Object) {
	isKnown := func(id ids.Object) bool { _, known := g[id]; return known }
	for id, group := range g {
		if slices.Contains(group.Parents, parent) || parent == 0 && !slices.ContainsFunc(group.Parents, isKnown) {
			children = append(children, id)
		}
	}
	slices.SortFunc(children, func(a, b ids.Object) int {
		return cmp.Or(search.CompareTexts(g[a].Name, g[b].Name), cmp.Compare(a, b))
	})
	return children
}

// groupSums sums the results of devices for each of some groups. A device counts once for each of these groups that
// contains it, directly or through subgroups.
type groupSums struct {
	groups      Groups
	ids         []ids.Object
	tallies     map[ids.Object][]metering.Tally // for each group in ids, one tally per row
	others, all []metering.Tally                // of the devices that are in none of these groups, and of all devices
	// summed caches, for a group, those groups in ids that are the group itself or its ancestors.
	summed map[ids.Object][]ids.Object
}

func newGroupSums(groups Groups, summed []ids.Object, rowsEach int) *groupSums {
	s := &groupSums{
		groups: groups, ids: summed, tallies: map[ids.Object][]metering.Tally{}, summed: map[ids.Object][]ids.Object{},
		others: make([]metering.Tally, rowsEach), all: make([]metering.Tally, rowsEach),
	}
	for _, id := range summed {
		s.tallies[id] = make([]metering.Tally, rowsEach)
	}
	return s
}

// add counts the results of a device that is a direct member of the given groups.
func (s *groupSums) add(memberOf []ids.Object, results []metering.Result) {
	var containing []ids.Object
	for _, id := range memberOf {
		containing = append(containing, s.summedAbove(id)...)
	}
	slices.Sort(containing)
	for _, id := range slices.Compact(containing) {
		addResults(s.tallies[id], results)
	}
	if len(containing) == 0 {
		addResults(s.others, results)
	}
	addResults(s.all, results)
}

func addResults(tallies []metering.Tally, results []metering.Result) {
	for i := range results {
		tallies[i].Add(&results[i])
	}
}

// summedAbove returns the summed groups among the given group and its ancestors.
func (s *groupSums) summedAbove(group ids.Object) []ids.Object {
	list, cached := s.summed[group]
	if cached {
		return list
	}
	seen := map[ids.Object]bool{}
	for queue := []ids.Object{group}; len(queue) > 0; queue = queue[1:] {
		if id := queue[0]; !seen[id] {
			seen[id] = true
			queue = append(queue, s.groups[id].Parents...)
			if s.tallies[id] != nil {
				list = append(list, id)
			}
		}
	}
	s.summed[group] = list
	return list
}
