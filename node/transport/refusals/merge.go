package refusals

import (
	"slices"

	"dormouse/node/api"
)

// Merge combines the rejection lists of several nodes into one list, and merges repetitions of the same
// rejection. It returns at most Kept entries, newest first.
func Merge(lists ...[]api.Refusal) []api.Refusal {
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(a, b api.Refusal) int { return b.Time.Compare(a.Time) })
	merged := make([]api.Refusal, 0, min(len(all), Kept))
	for i := range all {
		if at := slices.IndexFunc(merged, func(r api.Refusal) bool { return same(&r, &all[i]) }); at >= 0 {
			merged[at] = join(merged[at], all[i])
		} else if len(merged) < Kept {
			merged = append(merged, all[i])
		}
	}
	return merged
}
