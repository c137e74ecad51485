package ui

import (
	"cmp"
	"maps"
	"slices"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// completed are the keys whose values the filter field offers.
var completed = []filter.Key{filter.State, filter.Refused, filter.Cell, filter.Group, filter.Firmware, filter.Hardware, filter.Type}

// mostValues is how many values of a key are offered: those that most devices have.
const mostValues = 8

// completionsOf are the filters that somebody may go on to, with what they would find.
func completionsOf(s filter.Search, all backend.Census) (list []choice) {
	for _, key := range completed {
		if slices.ContainsFunc(s.Words, func(w filter.Word) bool { return w.Key == key }) {
			continue
		}
		by := all.By[key.String()]
		values := slices.SortedFunc(maps.Keys(by), func(a, b string) int { return cmp.Or(cmp.Compare(by[b], by[a]), cmp.Compare(a, b)) })
		for _, value := range values[:min(len(values), mostValues)] {
			with := s
			with.Words = append(slices.Clone(s.Words), filter.Word{Key: key, Values: []filter.Value{{Text: value}}})
			list = append(list, choice{Value: with.String(), Name: words.Count(by[value], "device")})
		}
	}
	return list
}
