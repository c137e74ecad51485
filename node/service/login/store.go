package login

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// change is a turn of the system group (system.Change).
type change struct {
	*Service
	*system.Change
}

func (s *Service) turn(ctx context.Context, at owner.Here, by *access.Principal, f func(c *change) error) error {
	return s.group.Turn(ctx, at, by, func(c *system.Change) error { return f(&change{s, c}) })
}

// here is the system group where this node leads it, for what its leader does by itself.
func (s *Service) here() (owner.Here, error) {
	door, _ := s.group.Door()
	at, led := door.Led(ids.System)
	if !led {
		return at, system.Elsewhere()
	}
	return at, nil
}

func notFound(what, name string) error {
	return api.Refuse(api.ErrNotFound, "There is no %s %q.", what, name)
}

func (s *Service) tenant(id string) (t access.Tenant, found bool, err error) {
	value, found, err := s.group.Get(wire.ClassTenant, access.TenantKey(id))
	if err == nil && found {
		t, err = access.ParseTenant(id, value)
	}
	return t, found && err == nil, err
}

func (s *Service) user(tenant, name string) (u access.User, found bool, err error) {
	value, found, err := s.group.Get(wire.ClassUser, access.UserKey(tenant, name))
	if err == nil && found {
		u, err = access.ParseUser(tenant, name, value)
	}
	return u, found && err == nil, err
}

func (s *Service) token(id access.TokenID) (t access.Token, found bool, err error) {
	value, found, err := s.group.Get(wire.ClassToken, access.TokenKey(id))
	if err == nil && found {
		t, err = access.ParseToken(id, value)
	}
	return t, found && err == nil, err
}

// shared is what the cluster knows of a subject's failures.
func (s *Service) shared(subject access.Subject) (c access.Count, found bool, err error) {
	value, found, err := s.group.Get(wire.ClassLock, subject[:])
	if err == nil && found {
		c, err = access.ParseCount(value)
	}
	return c, found && err == nil, err
}

// putUser checks and writes a user whose hash alone is another.
func (c *change) putUser(u *access.User) error {
	if err := u.Check(); err != nil {
		return err
	}
	c.Batch.Put(wire.ClassUser, access.UserKey(u.Tenant, u.Name), u.Append(nil))
	return nil
}

// saveUser writes a user under a new revision, with the entry in the audit of his tenant.
func (c *change) saveUser(u *access.User, activity string, before any) (err error) {
	if u.Revision, err = c.Revision(u.Tenant); err != nil {
		return err
	}
	if err := c.putUser(u); err != nil {
		return err
	}
	return c.Note(u.Tenant, activity, "user/"+u.Name, before, u)
}
