package fleetview

import (
	"cmp"
	"maps"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// completedKeys lists the filter keys whose values the filter field suggests.
var completedKeys = []search.Key{
	search.State, search.Refused, search.Desired, search.Cell, search.Group, search.Firmware, search.Hardware,
	search.Type,
}

// maxSuggestedValues limits the suggested values of a key to the most frequent ones.
const maxSuggestedValues = 8

// FilterSuggestions returns filters that extend the search by one term, each with the number of
// devices that it finds.
func FilterSuggestions(s search.Search, all api.Census) (list []web.Choice) {
	for _, key := range completedKeys {
		if slices.ContainsFunc(s.Words, func(w search.Word) bool { return w.Key == key }) {
			continue
		}
		counts := all.By[key.String()]
		values := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
			return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
		})
		for _, value := range values[:min(len(values), maxSuggestedValues)] {
			narrowed := s
			narrowed.Words = append(slices.Clone(s.Words), search.Word{Key: key, Values: []search.Value{{Text: value}}})
			list = append(list, web.Choice{Value: narrowed.String(), Name: words.Count(counts[value], "device")})
		}
	}
	return list
}
