package groups

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
)

// NameKey returns a text that is equal for two names, or two paths, exactly if filters cannot tell them apart.
func NameKey(name string) string { return strings.Map(foldCase, provision.GroupName(name)) }

// foldCase returns the lowest of the letters that differ from r only in case.
func foldCase(r rune) rune {
	lowest := r
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		lowest = min(lowest, other)
	}
	return lowest
}

// Ambiguities describes each value of a search that selects several groups whose paths differ only in what filters ignore.
// Only the inventory routes and earlier releases create such groups.
func (t Tree) Ambiguities(s *search.Search) (all []search.Unknown) {
	for _, v := range s.GroupValues() {
		if v.Open {
			continue
		}
		byPath := map[string]ids.Object{}
		for _, id := range t.Match(&v) {
			path := t.Path(id)
			twin, isTaken := byPath[NameKey(path)]
			if isTaken {
				all = append(all, search.Unknown{Word: "group:" + v.Name(), Text: fmt.Sprintf("%.100q is ambiguous, and selects both %.100q and "+
					"%.100q. To select one of them, write %s or %s.", v.Text, t.Path(twin), path, search.GroupText(twin), search.GroupText(id))})
				break
			}
			byPath[NameKey(path)] = id
		}
	}
	return slices.Compact(all)
}
