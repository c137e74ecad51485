package fleetview

import (
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/node/ui/web"
)

// NameGroups returns a search filter in which groups appear by name or by path instead of by ID, so that a person can
// recognize them. An ID stays if no name or path selects only its group, or if the groups cannot be read.
func NameGroups(v *web.Visit, filter string) string {
	parsed, _ := search.Parse(filter) // an invalid filter has no terms
	if !slices.ContainsFunc(parsed.GroupValues(), func(value search.Value) bool { return value.GroupID() != 0 }) {
		return filter
	}
	return web.GroupsFor(v, parsed).WithNames(filter)
}
