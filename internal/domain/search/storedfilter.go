package search

import (
	"slices"
)

// StoredFilter is a filter that the server applies without a person's review, such as that of an alarm rule.
type StoredFilter struct {
	Owner string // what has the filter, for messages, such as "an alarm rule"
	Text  string
	// Pinned holds the groups to which the values were resolved earlier. Such a filter is never rewritten.
	Pinned Groups
	// Excludes is true if the matching devices are those that the owner leaves alone.
	Excludes bool
	// Stops is true if the owner stops and reports the cause when a group that the filter names is missing.
	Stops bool
}

// GroupTerms returns the terms of the filter that name groups.
func (f StoredFilter) GroupTerms() []Word {
	s, _ := Parse(f.Text) // the filter was validated when it was stored
	return GroupTerms(&s)
}

// ExcludesGroups reports whether the filter's owner leaves the devices of some group alone.
func (f StoredFilter) ExcludesGroups() bool {
	return slices.ContainsFunc(f.GroupTerms(), func(w Word) bool { return w.Not != f.Excludes })
}

// GroupTerms returns the terms of a search that name groups.
func GroupTerms(s *Search) []Word {
	return slices.DeleteFunc(slices.Clone(s.Words), func(w Word) bool { return w.Key != Group })
}
