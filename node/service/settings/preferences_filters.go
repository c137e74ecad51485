package settings

import (
	"context"
	"errors"
	"net/url"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
)

// RewriteFilters applies rewrite to the device filter of every saved view of a tenant's users, for example
// when a device group is renamed. A view is left unchanged if the new filter would exceed a limit, because
// one user's view must not block the renaming. The method is a services.FilterRewriter.
//
// It skips users who are limited to device groups, because rewrite may insert the name of a group that they
// must not see. RewriteLimitedViews handles their views.
func (s *Preferences) RewriteFilters(ctx context.Context, tenant string, rewrite func(filter string) string) error {
	return s.eachUser(tenant, func(user *access.Principal, assigned access.DeviceScope) error {
		if assigned.Limited() {
			return nil
		}
		return s.rewriteViews(ctx, user, rewrite)
	})
}

// RewriteLimitedViews is like RewriteFilters, for the users who are limited to device groups. It applies the
// function that rewriterFor returns for a user's groups, and skips the user if that function is nil.
func (s *Preferences) RewriteLimitedViews(ctx context.Context, tenant string,
	rewriterFor func(access.DeviceScope) (func(filter string) string, error)) error {
	return s.eachUser(tenant, func(user *access.Principal, assigned access.DeviceScope) error {
		if !assigned.Limited() {
			return nil
		}
		rewrite, err := rewriterFor(assigned)
		if err != nil || rewrite == nil {
			return err
		}
		return s.rewriteViews(ctx, user, rewrite)
	})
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

// rewriteViews applies rewrite to the device filter of each of one user's saved views, and stores the
// views that change.
func (s *Preferences) rewriteViews(ctx context.Context, user *access.Principal, rewrite func(filter string) string) error {
	p, _, err := s.read(user)
	if err != nil {
		return err
	}
	for _, view := range p.Views {
		query, _ := url.ParseQuery(view.Query) // cannot fail: SaveView has validated the query
		filter := rewrite(query.Get(preferences.FilterParameter))
		if filter == query.Get(preferences.FilterParameter) {
			continue
		}
		query.Set(preferences.FilterParameter, filter)
		_, err := s.call(ctx, user, edit{Save: &preferences.NewView{Name: view.Name, Page: view.Page, Query: query.Encode()}})
		if err != nil && !errors.Is(err, api.ErrLimit) && !errors.Is(err, api.ErrUnprocessable) {
			return err
		}
	}
	return nil
}

// Filters returns the device filters of the saved views of all of a tenant's users.
func (s *Preferences) Filters(ctx context.Context, tenant string) (filters []string, err error) {
	err = s.eachUser(tenant, func(user *access.Principal, _ access.DeviceScope) error {
		return s.rewriteViews(ctx, user, func(filter string) string {
			filters = append(filters, filter)
			return filter
		})
	})
	return filters, err
}
