package groups

import (
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
)

// References holds the things of one tenant that may refer to its groups.
type References struct {
	Filters      []search.StoredFilter
	Views        []string     // the filters of saved views
	SignOnGroups []ids.Object // the groups to which single sign-on limits users
	Users        []access.User
}

// Uses returns, by group ID, a reason why each group that is referred to cannot be removed. The texts name no user,
// because the caller may lack the permission to list users.
func (t Tree) Uses(refs References) map[string]string {
	filters := slices.Clone(refs.Filters)
	for _, text := range refs.Views {
		filters = append(filters, search.StoredFilter{Owner: "a saved view", Text: text})
	}
	uses := map[string]string{}
	for _, f := range filters {
		for _, id := range t.NamedBy(f) {
			uses[id.String()] = "the filter of " + f.Owner + " names it"
		}
	}
	for _, id := range refs.SignOnGroups {
		uses[id.String()] = "the setting --oidc-group names it"
	}
	for i := range refs.Users {
		for _, id := range refs.Users[i].Scope.IDs() {
			uses[id] = "a user is limited to it"
		}
	}
	return uses
}
