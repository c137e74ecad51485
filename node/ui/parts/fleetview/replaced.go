package fleetview

import (
	"maps"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web"
)

// The API counts a replaced device as suspended. Pages give it a state of its own, because nobody can resume it.

// OnlyReplaced narrows a search to the replaced devices.
func OnlyReplaced(s search.Search) search.Search {
	replaced, _ := search.Parse("state:replaced")
	s.Words = append(replaced.Words, s.Words...)
	return s
}

// CountReplaced counts the replaced devices among those that match a search, unless states, the counts of that search,
// has no suspended device. It counts none while the cluster's format level does not allow the search.
func CountReplaced(v *web.Visit, s search.Search, states map[string]int64) (c api.Census) {
	if states["suspended"] > 0 {
		c, _ = CountDevices(v, OnlyReplaced(s)) // after an error, they count as suspended
	}
	return c
}

// SplitReplaced returns counts by state in which some of the suspended devices have the state "replaced" instead.
func SplitReplaced(states map[string]int64, replaced int64) map[string]int64 {
	replaced = min(replaced, states["suspended"]) // the two were counted at different times
	if replaced == 0 {
		return states
	}
	states = maps.Clone(states)
	states["suspended"] -= replaced
	states["replaced"] = replaced
	return states
}

// StateFilter returns the search filter for the devices that the result of SplitReplaced counts for a state.
func StateFilter(states map[string]int64, name string) string {
	if name == "suspended" && states["replaced"] > 0 {
		return "state:suspended -state:replaced"
	}
	return "state:" + name
}
