package login

import (
	"context"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// Tokens lists the tokens of a user of the tenant that he acts in; his own he may
// always see.
func (s *Service) Tokens(by *access.Principal, name string) ([]access.Token, error) {
	tenant, name, err := s.whose(by, name, access.UserRead)
	if err != nil {
		return nil, err
	}
	return s.tokens(tenant, name)
}

// whose is the user that a name means: who is logged in for "", or another, for which
// a permission is needed.
func (s *Service) whose(by *access.Principal, name string, needs access.Permissions) (tenant, user string, err error) {
	if name == "" || name == by.User && by.Tenant == by.Home {
		return by.Home, by.User, nil
	}
	if err := by.Must(needs); err != nil {
		return "", "", err
	}
	u, err := s.found(by.Tenant, name)
	return u.Tenant, u.Name, err
}

func (s *Service) tokens(tenant, name string) (list []access.Token, err error) {
	var all []access.TokenID
	err = s.group.Scan(wire.ClassToken, access.TokensOf(tenant, name), nil, false, func(key, _ []byte) (bool, error) {
		all = append(all, access.TokenOfKey(key))
		return true, nil
	})
	for _, id := range all {
		t, found, bad := s.token(id)
		if bad != nil {
			return nil, bad
		}
		if found {
			list = append(list, t)
		}
	}
	return list, err
}

// MakeToken makes a token of who is logged in, with a part of what he may. Its text is
// shown this once. A token makes no tokens, or one that was stolen would live for ever;
// and nobody makes one of another user.
func (s *Service) MakeToken(ctx context.Context, by *access.Principal, n access.NewToken) (access.Token, access.Secret, error) {
	scope := n.Scope.Stored()
	if n.Session {
		scope |= access.SessionScope
	}
	got, err := makeToken.Call(ctx, s, by, newTokenShape{n.Label, uint64(scope), n.Expires})
	t, err := got.token(err)
	return t, access.Secret(got.Text), err
}

func (s *Service) makeToken(ctx context.Context, at owner.Here, by *access.Principal, n *newTokenShape) (made recordShape, err error) {
	scope := access.Permissions(n.Scope) &^ access.SessionScope
	session := scope != access.Permissions(n.Scope)
	scope = scope.Whole()
	if by.Token != 0 {
		return made, access.Forbid("%s logged in with a token, and a token cannot be used to create other tokens", by.Actor())
	}
	if err := by.Must(scope); err != nil {
		return made, err
	}
	t := access.Token{
		ID: access.TokenID(max(1, random[uint64]())), Tenant: by.Home, User: by.User, Label: n.Label, Scope: scope,
		Expires: n.Expires.Truncate(time.Millisecond), Session: session,
	}
	text := t.Issue(random[[access.TokenSecretLen]byte]())
	err = s.turn(ctx, at, by, func(c *change) error {
		t.Created = c.Now
		if t.Expires.After(c.Now.Add(MaxTokenLifetime)) {
			return api.Refuse(api.ErrUnprocessable, "A token must expire within %d days.", MaxTokenLifetime/(24*time.Hour))
		}
		if u, err := c.found(t.Tenant, t.User); err != nil {
			return err // he was removed meanwhile
		} else if u.IsExternal() {
			return api.Refuse(api.ErrForbidden, "%s uses single sign-on and cannot create tokens, because they would stay valid after the "+
				"identity provider revokes access. Create a separate user for the program.", u.Name)
		}
		return c.saveToken(&t)
	})
	if err != nil {
		return made, err
	}
	return shapeOfToken(&t, text), nil
}

// saveToken checks and writes a new token, with its audit entry.
func (c *change) saveToken(t *access.Token) error {
	if err := t.Check(); err != nil {
		return err
	}
	if err := c.roomForToken(t); err != nil {
		return err
	}
	if t.Session {
		policy, err := c.LoginPolicy(t.Tenant)
		if err != nil {
			return err
		}
		*t = policy.Limit(*t, c.Now)
	}
	c.putToken(t)
	c.Batch.Put(wire.ClassToken, access.TokenIndexKey(t), nil)
	return c.NoteIn(logOf(t), t.Tenant, "token.created", "user/"+t.User, nil, t)
}

func (c *change) roomForToken(t *access.Token) error {
	if _, found, err := c.token(t.ID); err != nil || found {
		return orBusy(err)
	}
	dropped, err := c.roomAmong(t)
	if err != nil {
		return err
	}
	all, err := c.Count(wire.ClassToken, access.TokensOf(t.Tenant, ""))
	if err == nil && all-dropped >= MaxTokensTenant {
		err = api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d tokens and sessions. Revoke a token first.", all)
	}
	return err
}

func orBusy(err error) error {
	if err != nil {
		return err
	}
	return api.Refuse(api.ErrBusy, "The ID generated for the token is already in use. Try again.")
}

// RevokeToken ends a token: one's own, or that of a user whom he may change.
func (s *Service) RevokeToken(ctx context.Context, by *access.Principal, id access.TokenID) error {
	return revokeToken.Do(ctx, s, by, id)
}

func (s *Service) revokeToken(ctx context.Context, at owner.Here, by *access.Principal, n *access.TokenID) error {
	id := *n
	return s.turn(ctx, at, by, func(c *change) error {
		t, found, err := c.token(id)
		if err != nil {
			return err
		}
		own := t.Tenant == by.Home && t.User == by.User
		if !found || !own && (t.Tenant != by.Tenant || !by.Permissions.Has(access.UserAdmin)) {
			return notFound("token", id.String()) // whether or not there is
		}
		if !own {
			if _, err := c.userToChange(t.User, 0); err != nil {
				return err
			}
		}
		c.dropToken(&t)
		log := access.ChangeLog
		if own {
			log = logOf(&t)
		}
		return c.NoteIn(log, t.Tenant, "token.revoked", "user/"+t.User, t, nil)
	})
}

func (c *change) putToken(t *access.Token) {
	c.Batch.Put(wire.ClassToken, access.TokenKey(t.ID), t.Append(nil))
}

func (c *change) dropToken(t *access.Token) {
	c.Batch.Delete(wire.ClassToken, access.TokenKey(t.ID))
	c.Batch.Delete(wire.ClassToken, access.TokenIndexKey(t))
}

// dropTokens removes the tokens of a user, or for "" of a tenant.
func (c *change) dropTokens(tenant, name string) error {
	list, err := c.tokens(tenant, name)
	for i := range list {
		c.dropToken(&list[i])
	}
	return err
}
