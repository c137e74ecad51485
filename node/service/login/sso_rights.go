package login

import (
	"context"
	"errors"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// rights is what all of a person's groups grant together.
type rights struct {
	tenant       string
	roles        access.Roles
	deviceGroups []ids.Object // nil for the whole tenant
	grants       []SSOGrant   // the settings that count
}

// combine merges one or more grants of the same tenant. If any grant covers the whole tenant, only such
// grants count, and their roles add up. Otherwise the person gets all of the device groups with the lowest
// of the roles. Either way, no role applies to devices for which it was not granted.
func combine(grants []SSOGrant) rights {
	whole := rights{tenant: grants[0].Tenant}
	limited := rights{tenant: grants[0].Tenant, roles: access.AllRoles}
	for _, g := range grants {
		if g.DeviceGroup == 0 {
			whole.roles |= g.Roles
			whole.grants = append(whole.grants, g)
		} else {
			limited.roles = min(limited.roles, g.Roles)
			limited.grants = append(limited.grants, g)
			limited.deviceGroups = append(limited.deviceGroups, g.DeviceGroup)
		}
	}
	if len(limited.deviceGroups) == len(grants) {
		return limited
	}
	return whole
}

// scopeFor looks up the device groups to which a person is limited. A group that does not exist is left
// out, so the person may end up with a limit to no group at all.
func (s *SSO) scopeFor(ctx context.Context, r rights) (none access.DeviceScope, err error) {
	if r.deviceGroups == nil {
		return none, nil
	}
	var groups []access.ScopeGroup
	for _, id := range r.deviceGroups {
		switch group, err := s.o.LookUpGroup(ctx, r.tenant, id); {
		case errors.Is(err, api.ErrNotFound):
			s.o.Logger.Warn("--oidc-group names a device group that does not exist", "tenant", r.tenant, "group", id)
		case err != nil:
			return none, err
		default:
			groups = append(groups, group)
		}
	}
	scope := access.LimitTo(groups...)
	if n := len(scope.Groups()); n > access.MaxScopeGroups {
		return none, api.Refuse(api.ErrForbidden, "Your groups are mapped to %d device groups, but a user can have "+
			"at most %d. Contact the operator of this server.", n, access.MaxScopeGroups)
	}
	return scope, nil
}
