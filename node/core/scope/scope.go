// Package scope restricts what a user who is limited to device groups can read and change.
//
// The scope of such a user consists of the assigned groups, their subgroups, and every managed object
// that is directly in one of these groups. Objects outside the scope are called foreign. A foreign object
// gets the same response as an object that does not exist.
//
// Backend and Telemetry wrap the interfaces of package api without embedding them. A method that is
// added to one of these interfaces therefore does not compile until somebody has decided what it does for
// a limited user. Lists are filtered by the shards, before limits and totals are applied; see Narrow.
//
// The package does not decide which routes a limited user may call. The routes of package admin declare that.
package scope

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Scope is the set of device groups that one request may see. A nil *Scope means the whole tenant, and
// the zero Scope contains nothing. A Scope does not change, and is safe for concurrent use.
type Scope struct {
	groups []ids.Object // sorted, including all subgroups
}

// New returns the scope that consists of the given groups, which must already include their subgroups.
func New(groups []ids.Object) *Scope {
	return &Scope{slices.Compact(slices.Sorted(slices.Values(groups)))}
}

// Groups returns the sorted IDs of the groups and of all their subgroups. The result is nil only for the
// whole tenant; for an empty scope it is empty but not nil. The caller must not modify it.
func (s *Scope) Groups() []ids.Object {
	switch {
	case s == nil:
		return nil
	case s.groups == nil:
		return []ids.Object{}
	}
	return s.groups
}

// HasGroup reports whether the device group with the given ID is in the scope.
func (s *Scope) HasGroup(group ids.Object) bool {
	if s == nil {
		return true
	}
	_, found := slices.BinarySearch(s.groups, group)
	return found
}

// HasAnyGroup reports whether at least one of the device groups is in the scope. Given the groups that
// directly contain a device, it tells whether the device is in the scope.
func (s *Scope) HasAnyGroup(groups []ids.Object) bool {
	return s == nil || slices.ContainsFunc(groups, s.HasGroup)
}

// Intersect returns those of the groups that are in the scope. A nil list means all groups, both as the
// argument and as the result.
func (s *Scope) Intersect(groups []ids.Object) []ids.Object {
	if groups == nil {
		return s.Groups()
	}
	return slices.DeleteFunc(slices.Clone(groups), func(id ids.Object) bool { return !s.HasGroup(id) })
}

// CacheKey returns a text that differs between scopes with different groups. It is "" for the whole tenant.
func (s *Scope) CacheKey() string {
	if s == nil {
		return ""
	}
	var encoded []byte
	for _, id := range s.groups {
		encoded = id.Append(encoded)
	}
	sum := sha256.Sum256(encoded)
	return hex.EncodeToString(sum[:])
}

// A Narrower is a service of one tenant that can restrict its searches and lists to a scope.
type Narrower interface {
	// Narrow returns a service of the same type that sees only what is in s, which is not nil.
	Narrow(s *Scope) (any, error)
}

// Narrow returns a tenant's service restricted to the scope, or the service itself if s is nil. It returns
// ErrDenied if the service does not implement Narrower, so a service that knows nothing of scopes is
// never used for a limited user.
func Narrow[T any](s *Scope, service T) (narrowed T, err error) {
	if s == nil {
		return service, nil
	}
	narrower, supported := any(service).(Narrower)
	if !supported {
		return narrowed, ErrDenied
	}
	result, err := narrower.Narrow(s)
	if err != nil {
		return narrowed, err
	}
	narrowed, supported = result.(T)
	if !supported {
		return narrowed, ErrDenied
	}
	return narrowed, nil
}

// A Resolver is a backend that can look up the groups of a user's scope.
type Resolver interface {
	// ResolveScope returns the groups that still exist among those assigned, with all of their subgroups.
	ResolveScope(ctx context.Context, assigned access.DeviceScope) (*Scope, error)
}

// Resolve returns the current scope of a user in the tenant of b. The result is nil only if the user is
// not limited.
func Resolve(ctx context.Context, b api.Backend, assigned access.DeviceScope) (*Scope, error) {
	if !assigned.Limited() {
		return nil, nil
	}
	resolver, supported := b.(Resolver)
	if !supported {
		return nil, ErrDenied
	}
	return resolver.ResolveScope(ctx, assigned)
}

// ErrDenied is the response to a request that is not available to users who are limited to device groups.
var ErrDenied = api.Refuse(api.ErrForbidden,
	"This request is not available to users who are limited to device groups.")

// LookUpGroup returns the identity under which a device group is assigned to users. It returns
// api.ErrNotFound if the tenant has no device group with that ID.
func LookUpGroup(ctx context.Context, inventory api.Inventory, id ids.Object) (access.ScopeGroup, error) {
	m, err := inventory.Object(ctx, id)
	if err == nil && (!m.Has("c8y_IsDeviceGroup") || m.Has("lwm2mEndpoint")) {
		err = api.Refuse(api.ErrNotFound, "There is no device group with ID %s.", id)
	}
	return access.ScopeGroup{ID: id, Created: m.Created.UnixMilli()}, err
}
