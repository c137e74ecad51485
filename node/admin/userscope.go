package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/scope"
)

// showUser returns a user as the API shows it. The field deviceGroups omits the groups that have been deleted
// since they were assigned. Otherwise a client that sends the user back would assign a newer group that has
// the same ID.
func (s *site) showUser(r *http.Request, u *access.User) platform.User {
	return showUserWith(r.Context(), s.preloadGroupsOf(r, u.Tenant, *u), u, baseOf(r))
}

// preloadGroupsOf returns a tenant's inventory, after reading the groups to which the users are limited.
func (s *site) preloadGroupsOf(r *http.Request, tenant string, users ...access.User) api.Inventory {
	var groups []ids.Object
	for i := range users {
		for _, assigned := range users[i].Scope.Groups() {
			groups = append(groups, assigned.ID)
		}
	}
	return preloadObjects(r.Context(), s.Backend(tenant), groups)
}

func showUserWith(ctx context.Context, inventory api.Inventory, u *access.User, base string) platform.User {
	shown := shownUser(u, base)
	for _, assigned := range u.Scope.Groups() {
		current, err := scope.LookUpGroup(ctx, inventory, assigned.ID)
		if errors.Is(err, api.ErrNotFound) || err == nil && current != assigned {
			shown.DeviceGroups = slices.DeleteFunc(shown.DeviceGroups, func(id string) bool { return id == assigned.ID.String() })
		}
	}
	return shown
}

// scopeChange returns the scope that the field deviceGroups of a request body asks for. The argument user
// is the user as the API shows it now. The result is nil if the field is absent or repeats the current value.
func (s *site) scopeChange(r *http.Request, by *access.Principal, body []byte, user *platform.User) (*access.DeviceScope, error) {
	fields, err := platform.ParseFragments(body)
	raw := fields.Get("deviceGroups")
	if err != nil || raw == nil {
		return nil, err
	}
	var wanted []string
	if json.Unmarshal(raw, &wanted) != nil {
		return nil, api.RefuseField(api.ErrUnprocessable, "deviceGroups",
			`must be a list of group IDs such as ["4711"], or null for all devices of the tenant.`)
	}
	sorted := func(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
	distinct := sorted(wanted)
	if (wanted == nil) == (user.DeviceGroups == nil) && slices.Equal(distinct, sorted(user.DeviceGroups)) {
		return nil, nil
	}
	if err := by.Must(access.UserAdmin); err != nil { // before the lookup, which reveals whether a group exists
		return nil, err
	}
	if wanted == nil {
		return &access.DeviceScope{}, nil
	}
	if len(distinct) > access.MaxScopeGroups {
		return nil, api.RefuseField(api.ErrUnprocessable, "deviceGroups",
			"a user can be limited to at most %d groups, but %d were given.", access.MaxScopeGroups, len(distinct))
	}
	var groups []access.ScopeGroup
	for _, text := range distinct {
		id, _ := ids.ParseObject(text) // no object has the ID 0
		group, err := scope.LookUpGroup(r.Context(), s.Backend(by.Tenant), id)
		if errors.Is(err, api.ErrNotFound) {
			err = api.RefuseField(api.ErrUnprocessable, "deviceGroups", "%s", s.whyNoGroup(r, text))
		}
		if err != nil {
			return nil, err
		}
		groups = append(groups, group)
	}
	return new(access.LimitTo(groups...)), nil
}

// whyNoGroup returns the sentence for a text that is not the ID of a group to which a user can be limited.
func (s *site) whyNoGroup(r *http.Request, text string) string {
	id, _ := ids.ParseObject(text) // no object has the ID 0
	source, err := s.deviceGroups(r)
	if err == nil {
		_, err = source.GroupWithSubgroups(r.Context(), id)
	}
	if errors.Is(err, api.ErrUnprocessable) { // a dynamic group
		_, sentence := api.Judge(err)
		return sentence
	}
	return fmt.Sprintf("%.40q is not the ID of a device group.", text)
}
