package login

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// SignOn holds the settings on which the sessions of single sign-on users depend. The zero value admits nobody.
type SignOn struct {
	Issuers []string // the current and the previous addresses of the identity provider
	Grants  []access.SignOnGrant
	// LookUpGroup finds a tenant's device group, or returns api.ErrNotFound.
	LookUpGroup func(ctx context.Context, tenant string, id ids.Object) (access.ScopeGroup, error)
}

// CheckGrants returns access.ErrUnauthorized for a single sign-on user if a setting that gave the user access at the
// last sign-in has been changed or removed.
func (s *Service) CheckGrants(u *access.User) error {
	if !u.IsExternal() {
		return nil
	}
	var used []access.SignOnGrant
	err := s.readRecord(grantsKey(u.Tenant, u.Name), &used)
	if err != nil {
		return err
	}
	isGone := func(g access.SignOnGrant) bool { return !slices.Contains(s.o.SignOn.Grants, g) }
	if slices.ContainsFunc(used, isGone) || !s.o.SignOn.couldGrant(u) {
		return access.ErrUnauthorized
	}
	return nil
}

// couldGrant reports whether the settings give anybody the rights of the user. For a user who has signed in below
// format level 8, nothing more is known.
func (o *SignOn) couldGrant(u *access.User) bool {
	permissionsIn := func(deviceGroup ids.Object) (all access.Permissions) {
		for _, g := range o.Grants {
			if g.Tenant == u.Tenant && g.DeviceGroup == deviceGroup {
				all |= g.Roles.Permissions()
			}
		}
		return all
	}
	lacks := func(g access.ScopeGroup) bool { return u.Roles.Permissions()&^permissionsIn(g.ID) != 0 }
	groups := u.Scope.Groups()
	if !u.Scope.Limited() {
		groups = []access.ScopeGroup{{}} // the ID 0 stands for the whole tenant
	}
	return slices.Contains(o.Issuers, u.Identity.Issuer) && !slices.ContainsFunc(groups, lacks)
}

// hasLostGrant reports whether a token is a session that CheckGrants rejects. Such a session is deleted, so that it
// does not work again when the setting returns.
func (s *Service) hasLostGrant(t *access.Token) bool {
	if !t.Session {
		return false
	}
	u, found, _ := s.user(t.Tenant, t.User) // a user who cannot be read cannot log in either
	return found && s.CheckGrants(&u) == access.ErrUnauthorized
}

// saveGrants stores the settings that have given a user access.
func (c *change) saveGrants(u *access.User, used []access.SignOnGrant) {
	c.putRecord(grantsKey(u.Tenant, u.Name), used)
}

// binding ties a setting to the device group that had its ID when the cluster first looked. A group that is created
// again under the same path gets the same ID, but another creation time.
type binding struct {
	access.SignOnGrant
	Created int64 `json:"created"` // Unix milliseconds
}

// bindings returns the stored bindings, together with those of found whose settings have none yet.
func (c *change) bindings(found []binding) (stored, all []binding, err error) {
	err = c.readRecord(bindingsKey, &stored)
	all = slices.Clone(stored)
	for _, b := range found {
		isBound := slices.ContainsFunc(all, func(other binding) bool { return other.SignOnGrant == b.SignOnGrant })
		if !isBound {
			all = append(all, b)
		}
	}
	return stored, all, err
}

func (c *change) saveBindings(stored, all []binding) {
	if !slices.Equal(stored, all) {
		c.putRecord(bindingsKey, all)
	}
}

// boundScope returns the scope of a sign-in without the device groups that have only inherited the ID in a setting.
func (c *change) boundScope(in *access.ExternalSignIn) (access.DeviceScope, error) {
	if !in.Scope.Limited() {
		return in.Scope, nil
	}
	var found []binding
	for _, group := range in.Scope.Groups() {
		for _, g := range in.Grants {
			if g.DeviceGroup == group.ID {
				found = append(found, binding{g, group.Created})
			}
		}
	}
	stored, all, err := c.bindings(found)
	if err != nil {
		return access.DeviceScope{}, err
	}
	c.saveBindings(stored, all)
	var groups []access.ScopeGroup
	for _, b := range found {
		if slices.Contains(all, b) {
			groups = append(groups, access.ScopeGroup{ID: b.DeviceGroup, Created: b.Created})
			continue
		}
		c.o.Log.Warn("--oidc-group names a device group that has been deleted, and gives no access to the new group with the same ID; "+
			"to grant that access, start all nodes once without the setting", "setting", b.Group, "tenant", b.Tenant, "group", b.DeviceGroup)
	}
	return access.LimitTo(groups...), nil
}

// bindGrants binds the settings that nobody has used yet, and forgets the bindings of removed settings.
func (s *Service) bindGrants(ctx context.Context, at owner.Here) error {
	var found []binding
	for _, g := range s.o.SignOn.Grants {
		if g.DeviceGroup == 0 {
			continue
		}
		group, err := s.o.SignOn.LookUpGroup(ctx, g.Tenant, g.DeviceGroup)
		if errors.Is(err, api.ErrNotFound) {
			continue
		}
		if err != nil {
			return fmt.Errorf("cannot look up the device group of the single sign-on group %q: %w", g.Group, err)
		}
		found = append(found, binding{g, group.Created})
	}
	return s.turn(ctx, at, nil, func(c *change) error {
		stored, all, err := c.bindings(found)
		all = slices.DeleteFunc(all, func(b binding) bool { return !slices.Contains(s.o.SignOn.Grants, b.SignOnGrant) })
		c.saveBindings(stored, all)
		return err
	})
}
