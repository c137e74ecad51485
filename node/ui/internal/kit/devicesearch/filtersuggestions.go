package devicesearch

import (
	"cmp"
	"maps"
	"slices"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/words"
)

// completedKeys lists the filter keys whose values the filter field suggests.
var completedKeys = []filter.Key{
	filter.State, filter.Refused, filter.Desired, filter.Cell, filter.Group, filter.Firmware, filter.Hardware,
	filter.Type,
}

// maxSuggestedValues limits the suggested values of a key to the most frequent ones.
const maxSuggestedValues = 8

// FilterSuggestions returns filters that extend the search by one term, each with the number of
// devices that it finds.
func FilterSuggestions(s filter.Search, all backend.Census) (list []forms.Choice) {
	for _, key := range completedKeys {
		if slices.ContainsFunc(s.Words, func(w filter.Word) bool { return w.Key == key }) {
			continue
		}
		counts := all.By[key.String()]
		values := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
			return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
		})
		for _, value := range values[:min(len(values), maxSuggestedValues)] {
			narrowed := s
			narrowed.Words = append(slices.Clone(s.Words), filter.Word{Key: key, Values: []filter.Value{{Text: value}}})
			list = append(list, forms.Choice{Value: narrowed.String(), Name: words.Count(counts[value], "device")})
		}
	}
	return list
}
