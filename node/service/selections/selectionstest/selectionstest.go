// Package selectionstest provides a registry of selections for the tests of a single feature.
package selectionstest

import (
	"context"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
)

// On returns a registry at the newest format level, whose tenants all have the given fleet.
func On(f selections.Fleet) *selections.Registry {
	return selections.NewRegistry(selections.Options{
		Fleet:       func(context.Context, string, access.DeviceScope) (selections.Fleet, error) { return f, nil },
		FormatLevel: func() format.Level { return format.Ninth },
	})
}

// WithGroups is On for a fleet that has the given groups, and no devices.
func WithGroups(tree groups.Tree) *selections.Registry {
	return On(Groups(func() groups.Tree { return tree }))
}

// Groups is a fleet without devices, whose groups are the result of the function.
type Groups func() groups.Tree

// GroupTree implements selections.Fleet.
func (g Groups) GroupTree(context.Context) (groups.Tree, error) { return g(), nil }

// Object implements selections.Fleet.
func (Groups) Object(context.Context, ids.Object) (platform.ManagedObject, error) {
	return platform.ManagedObject{}, api.ErrNotFound
}

// Find implements selections.Fleet.
func (Groups) Find(context.Context, search.Search, api.Page) (api.Found, error) {
	return api.Found{}, nil
}

// Successors implements selections.Fleet.
func (Groups) Successors(context.Context, string) ([]string, error) { return nil, nil }

// RejectDynamicGroups accepts everything, because there are no dynamic groups.
func (Groups) RejectDynamicGroups(context.Context, ...search.Value) error { return nil }

// UnfollowedReplacement implements selections.Fleet.
func (Groups) UnfollowedReplacement(context.Context, string) (old, successor string, err error) {
	return "", "", nil
}
