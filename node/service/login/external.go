package login

import (
	"cmp"
	"context"
	"strconv"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// signInExternal is the call that runs SignInExternal at the leader of the system group.
//
// An external user is a user that single sign-on created. Only SignInExternal creates such a user,
// assigns the user's roles and starts the user's sessions. An external user has no password and no API
// tokens, so access ends with the user's last session.

var signInExternal = system.NewMethod("signInExternal", owner.Once, (*Service).signInExternal)

// SignInExternal completes a single sign-on for a person whom an OpenID Connect provider has authenticated.
// It creates or updates the person's user account in the tenant in.Tenant, and returns the secret token of a
// new session. If the sign-in is rejected, the error contains a sentence that can be shown to the person.
//
// Any accounts that the person has in other tenants lose their roles and sessions. If in.Tenant is "", that
// is all that happens, and the returned token is empty.
func (s *Service) SignInExternal(ctx context.Context, in access.ExternalSignIn) (access.Secret, error) {
	text, err := signInExternal.Call(ctx, s, nil, in)
	return access.Secret(text), err
}

// signInExternal implements SignInExternal on the node that leads the system group, the Raft group that
// stores users. It first moves the person's accounts to the provider's current issuer URL and withdraws their
// roles in other tenants. Each step is committed separately, so these changes persist even if the sign-in to
// in.Tenant is then rejected.
func (s *Service) signInExternal(ctx context.Context, at owner.Here, _ *access.Principal, in *access.ExternalSignIn) (text string, err error) {
	if in.PreviousIssuers != "" {
		if err := s.turn(ctx, at, nil, func(c *change) error { return c.relinkUsers(in) }); err != nil {
			return "", err
		}
	}
	if err := s.turn(ctx, at, nil, func(c *change) error { return c.withdrawOtherGrants(in) }); err != nil || in.Tenant == "" {
		return "", err
	}
	err = s.turn(ctx, at, nil, func(c *change) error {
		u, err := c.saveExternalUser(in)
		if err != nil {
			return err
		}
		c.saveGrants(&u, in.Grants)
		c.By = &access.Principal{Tenant: u.Tenant, Home: u.Tenant, User: u.Name, Source: in.Source}
		t := access.Token{
			ID: access.TokenID(max(1, random[uint64]())), Tenant: u.Tenant, User: u.Name, Label: in.Browser, Scope: u.Roles.Permissions(),
			Session: true, Created: c.Now, Expires: c.Now.Add(in.Life),
		}
		text = string(t.Issue(random[[access.TokenSecretLen]byte]()))
		return c.saveToken(&t)
	})
	if err != nil {
		return "", err
	}
	return text, nil
}

// externalUser looks up the single sign-on user that has the given identity in a tenant. found is false
// if the tenant has no such user.
func (s *Service) externalUser(tenant string, id access.Identity) (u access.User, found bool, err error) {
	name, found, err := s.group.Get(wire.ClassDefinition, access.IdentityKey(tenant, id))
	if err != nil || !found {
		return u, false, err
	}
	u, found, err = s.user(tenant, string(name))
	return u, found && u.Identity == id, err
}

// withdrawOtherGrants runs during a single sign-on. It removes all roles and sessions from the person's user
// accounts in every tenant except in.Tenant, the tenant that the person is signing in to.
func (c *change) withdrawOtherGrants(in *access.ExternalSignIn) error {
	return c.Scan(wire.ClassTenant, nil, nil, false, func(key, _ []byte) (bool, error) {
		u, found, err := c.externalUser(string(key), in.Identity)
		if err != nil || !found || u.Tenant == in.Tenant || u.Roles == 0 {
			return true, err
		}
		before := u
		u.Roles = 0
		if err := c.dropTokens(u.Tenant, u.Name); err != nil {
			return false, err
		}
		return true, c.saveUser(&u, "user.changed", before)
	})
}

// saveExternalUser creates the single sign-on user for a person in in.Tenant, or updates the roles,
// names and e-mail address of the existing user. It rejects the sign-in if the tenant is missing or
// suspended, or if the user is disabled.
func (c *change) saveExternalUser(in *access.ExternalSignIn) (access.User, error) {
	switch t, found, err := c.tenant(in.Tenant); {
	case err != nil:
		return access.User{}, err
	case !found:
		return access.User{}, api.Refuse(api.ErrForbidden, "Your groups are mapped to the tenant %s, which does not exist. Contact the operator of this server.", in.Tenant)
	case t.Status != access.Active:
		return access.User{}, api.Refuse(api.ErrForbidden, "Your tenant %s is suspended. Ask the operator of this server to reactivate it.", in.Tenant)
	}
	before, found, err := c.externalUser(in.Tenant, in.Identity)
	if err != nil {
		return before, err
	}
	u := before
	if !found {
		if err := c.checkOtherIssuers(in); err != nil {
			return u, err
		}
		u = access.User{Tenant: in.Tenant, Enabled: true, Created: c.Now, Identity: in.Identity}
	}
	u.Scope, err = c.boundScope(in)
	if err != nil {
		return u, err
	}
	u.Roles, u.FirstName, u.LastName, u.Email = in.Roles, cmp.Or(in.FirstName, u.FirstName), cmp.Or(in.LastName, u.LastName), cmp.Or(in.Email, u.Email)
	switch {
	case !u.Enabled:
		return u, api.Refuse(api.ErrForbidden, "Your user %s is disabled. An admin of the tenant %s can enable it.", u.Name, u.Tenant)
	case u == before:
		return u, nil
	case found:
		return u, c.saveUser(&u, "user.changed", before)
	}
	if u.Name, err = c.freeUserName(in.Tenant, in.Name); err != nil {
		return u, err
	}
	c.Batch.Put(wire.ClassDefinition, access.IdentityKey(u.Tenant, u.Identity), []byte(u.Name))
	return u, c.saveUser(&u, "user.created", nil)
}

// freeUserName returns the first user name in the sequence wanted, wanted-2, wanted-3 and so on that is
// not taken in the tenant. It returns an error if the tenant has reached its limit of users.
func (c *change) freeUserName(tenant, wanted string) (string, error) {
	for name, n := wanted, 2; ; name, n = wanted+"-"+strconv.Itoa(n), n+1 {
		if _, taken, err := c.user(tenant, name); err != nil {
			return "", err
		} else if !taken {
			return name, c.roomForUser(tenant, name)
		}
	}
}

// checkExternalChange returns an error if a change would give a single sign-on user a password,
// different roles or different device groups, because the identity provider controls all three.
func checkExternalChange(before, after *access.User) error {
	switch {
	case !before.IsExternal():
		return nil
	case after.Hash != "":
		return errNoPassword(before)
	case after.Roles != before.Roles:
		return api.Refuse(api.ErrConflict, "%s uses single sign-on, so the user's groups at the identity provider determine the role. "+
			"Change the groups there, or disable the user here.", before.Name)
	case after.Scope != before.Scope:
		return api.Refuse(api.ErrConflict, "%s uses single sign-on, so the user's groups at the identity provider determine "+
			"the device groups. Change the groups there, or change the setting --oidc-group.", before.Name)
	}
	return nil
}

func errNoPassword(u *access.User) error {
	return api.Refuse(api.ErrConflict, "%s uses single sign-on and cannot have a password on this server.", u.Name)
}

// AwaitSession waits for up to one second until a session that another node has just created is
// replicated to this node. text is the session's token.
func (s *Service) AwaitSession(ctx context.Context, text access.Secret) {
	if presented, ours := access.ParsePresented(text); ours {
		system.AwaitLocal(ctx, func() bool {
			_, found, err := s.token(presented.ID)
			return found || err != nil
		})
	}
}
