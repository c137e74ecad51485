package settings

import (
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/service/selections"
)

func (s *Preferences) declareSelections(r *selections.Registry) *selections.Use {
	return r.Declare(selections.Use{Kind: "views", Noun: "saved view", IsPassive: true, List: s.listSelections})
}

func (s *Preferences) listSelections(_ context.Context, tenant string) (items []selections.Item, err error) {
	err = s.eachUser(tenant, func(user *access.Principal, limit access.DeviceScope) error {
		r, _, err := s.read(user)
		for _, view := range r.Views {
			items = append(items, selections.Item{
				Name: view.Name, Selections: search.Selections{r.selectionOf(view)}, Limit: limit,
				Store: func(ctx context.Context, b selections.Binding) error {
					_, err := s.call(ctx, user, edit{Rebind: &view, Selections: b.Selections})
					return err
				},
			})
		}
		return err
	})
	return items, err
}

// filterOf returns the device filter in the query of a view.
func filterOf(query string) string {
	values, _ := url.ParseQuery(strings.TrimPrefix(query, "?")) // SaveView rejects a malformed query
	return values.Get(preferences.FilterParameter)
}

func (r *userRecord) selectionOf(view preferences.View) search.Selection {
	return r.Selections[view.ID].Of(filterOf(view.Query), search.Watch)
}

func (r *userRecord) setSelections(view uint64, bound search.Selections) {
	delete(r.Selections, view)
	if len(bound) > 0 {
		all := map[uint64]search.Selections{view: bound}
		maps.Copy(all, r.Selections)
		r.Selections = all
	}
}

// binder looks up names among the groups and devices that a user can see, so that a view reveals no other.
func (s *Preferences) binder(ctx context.Context, by *access.Principal) *selections.Binder {
	return s.use.Within(ctx, access.Stored(by.Home), by.Scope)
}

// bind returns the bindings of a view that is being saved. A view is only a list, so it may exclude a group that does not exist.
func (s *Preferences) bind(ctx context.Context, by *access.Principal, n *preferences.NewView) (search.Selections, error) {
	r, _, err := s.read(by)
	if err != nil {
		return nil, err
	}
	wanted := search.Selection{Text: filterOf(n.Query)}
	earlier := search.Selections{wanted}
	for _, view := range r.Views {
		if view.Page == n.Page && view.Name == strings.TrimSpace(n.Name) {
			earlier = append(earlier, r.selectionOf(view))
		}
	}
	binding, err := s.binder(ctx, by).Bind(earlier, wanted)
	return binding.Selections, err
}

// show returns a view whose filter has the current names of its groups, and the devices that have replaced those that it names.
func (r *userRecord) show(names *selections.Binder, view preferences.View) preferences.View {
	selection := r.selectionOf(view)
	shown := names.ShowForList(selection)
	if shown != selection.Text {
		query, _ := url.ParseQuery(view.Query)
		query.Set(preferences.FilterParameter, shown)
		view.Query = query.Encode()
	}
	return view
}

// shown returns the preferences with each view as show returns it.
func (r *userRecord) shown(names *selections.Binder) preferences.Preferences {
	p := r.Preferences
	p.Views = slices.Clone(p.Views)
	for i, view := range p.Views {
		p.Views[i] = r.show(names, view)
	}
	return p
}

// eachUser calls visit for each of a tenant's users who has preferences, and stops at the first error.
func (s *Preferences) eachUser(tenant string, visit func(*access.Principal, access.DeviceScope) error) error {
	var users []string
	tenant = access.Named(tenant)
	prefix := recordKey(tenant, "")
	err := s.group.Scan(wire.ClassDefinition, prefix, nil, false, func(key, _ []byte) (bool, error) {
		users = append(users, string(key[len(prefix):]))
		return true, nil
	})
	if err != nil {
		return err
	}
	for _, user := range users {
		assigned, err := s.scopeOf(tenant, user)
		if err != nil {
			return err
		}
		err = visit(&access.Principal{Tenant: tenant, Home: tenant, User: user}, assigned)
		if err != nil {
			return err
		}
	}
	return nil
}

// scopeOf returns the device groups to which a user is limited. A user without a stored record has no limit.
func (s *Preferences) scopeOf(tenant, name string) (access.DeviceScope, error) {
	record, found, err := s.group.Get(wire.ClassUser, access.UserKey(tenant, name))
	if err != nil || !found {
		return access.DeviceScope{}, err
	}
	user, err := access.ParseUser(tenant, name, record)
	return user.Scope, err
}
