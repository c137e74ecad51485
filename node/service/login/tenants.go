package login

import (
	"context"
	"errors"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// Tenants lists tenants by ID, behind the one called after, at most limit of them.
// Who is no platform-admin has the one that he acts in.
func (s *Service) Tenants(by *access.Principal, after string, limit int) (list []access.Tenant, err error) {
	if by.Must(access.PlatformAdmin) != nil {
		t, err := s.Tenant(by, by.Tenant)
		if err != nil || after >= t.ID {
			return nil, err
		}
		return []access.Tenant{t}, nil
	}
	err = s.group.Page(wire.ClassTenant, nil, access.TenantKey(after), limit, func(key, value []byte) error {
		t, err := access.ParseTenant(string(key), value)
		list = append(list, t)
		return err
	})
	return list, err
}

// Tenant is the one that he acts in, or for a platform-admin any.
func (s *Service) Tenant(by *access.Principal, id string) (access.Tenant, error) {
	if err := by.Must(access.TenantRead); err != nil {
		return access.Tenant{}, err
	}
	id, err := access.ParseTenantID(id)
	if err != nil || id != by.Tenant && by.Must(access.PlatformAdmin) != nil {
		return access.Tenant{}, notFound("tenant", id) // whether or not there is
	}
	t, found, err := s.tenant(id)
	if err == nil && !found {
		err = notFound("tenant", id)
	}
	return t, err
}

// CreateTenant makes a tenant without users.
func (s *Service) CreateTenant(ctx context.Context, by *access.Principal, n access.NewTenant, consent ...string) (access.Tenant, error) {
	err := s.confirmReuse(consent, by, n.ID)
	if err != nil {
		return access.Tenant{}, err
	}
	got, err := createTenant.Call(ctx, s, by, n)
	return got.tenant(err)
}

func (s *Service) createTenant(ctx context.Context, at owner.Here, by *access.Principal, n *access.NewTenant) (made recordShape, err error) {
	if err := by.Must(access.PlatformAdmin); err != nil {
		return made, err
	}
	id, err := access.ParseTenantID(n.ID)
	if err != nil {
		return made, system.Refusal(err)
	}
	if err := checkOwn("the custom data of a tenant", &n.Details); err != nil {
		return made, err
	}
	s.creating.Lock()
	defer s.creating.Unlock()
	if err := s.clearName(ctx, at, by, id); err != nil {
		return made, err
	}
	err = s.turn(ctx, at, by, func(c *change) error {
		if _, found, err := c.tenant(id); err != nil {
			return err
		} else if found {
			return tenantExists(id)
		}
		if n, err := c.Count(wire.ClassTenant, nil); err != nil {
			return err
		} else if n >= MaxTenants {
			return api.Refuse(api.ErrLimit, "The server has reached its limit of %d tenants.", n)
		}
		t := access.Tenant{ID: id, Name: n.Name, Status: access.Active, Quotas: n.Quotas, Created: c.Now, Details: n.Details}
		c.forgetRemoval(id)
		err := c.putTenant(&t, "tenant.created", nil)
		made = shapeOfTenant(&t)
		return err
	})
	return made, err
}

// clearName has the ID of a new tenant cleared, unless a tenant has it. It looks in a turn,
// which sees all that is committed.
func (s *Service) clearName(ctx context.Context, at owner.Here, by *access.Principal, id string) error {
	if s.o.ClearTenantName == nil {
		return nil
	}
	taken := false
	err := s.turn(ctx, at, by, func(c *change) (err error) { _, taken, err = c.tenant(id); return err })
	if err != nil || taken {
		return err
	}
	return s.o.ClearTenantName(ctx, id)
}

// putTenant checks and writes a tenant; changes of tenants are in the audit of
// Management.
func (c *change) putTenant(t *access.Tenant, activity string, before any) (err error) {
	if t.Revision, err = c.Revision(access.Management); err != nil {
		return err
	}
	if err := t.Check(); err != nil {
		return err
	}
	c.Batch.Put(wire.ClassTenant, access.TenantKey(t.ID), t.Append(nil))
	return c.Note(access.Management, activity, "tenant/"+t.ID, before, t)
}

// ChangeTenant changes any tenant. Its name alone a tenant-admin may change, of the one
// that he acts in.
func (s *Service) ChangeTenant(ctx context.Context, by *access.Principal, id string, n access.TenantChange, revision uint64) (access.Tenant, error) {
	got, err := changeTenant.Call(ctx, s, by, tenantChangeShape{id, revision, n, (*byte)(n.Status)})
	return got.tenant(err)
}

func (s *Service) changeTenant(ctx context.Context, at owner.Here, by *access.Principal, n *tenantChangeShape) (changed recordShape, err error) {
	needs := access.PlatformAdmin
	id, err := access.ParseTenantID(n.ID)
	if err == nil && id == by.Tenant && n.Becomes == nil && n.Quotas == nil {
		needs = access.TenantAdmin
	}
	if err := by.Must(needs); err != nil {
		return changed, err
	}
	if err := checkOwn("the custom data of a tenant", n.Details); err != nil {
		return changed, err
	}
	err = s.turn(ctx, at, by, func(c *change) (err error) {
		t, err := c.tenantToChange(id, n.Revision)
		if err != nil {
			return err
		}
		before := t
		set(&t.Name, n.Name)
		set(&t.Status, (*access.Status)(n.Becomes))
		set(&t.Quotas, n.Quotas)
		set(&t.Details, n.Details)
		if t != before {
			err = c.putTenant(&t, "tenant.changed", before)
		}
		changed = shapeOfTenant(&t)
		return err
	})
	return changed, err
}

func set[T any](field *T, to *T) {
	if to != nil {
		*field = *to
	}
}

func (c *change) tenantToChange(id string, revision uint64) (access.Tenant, error) {
	t, found, err := c.tenant(id)
	if err == nil && !found {
		err = notFound("tenant", id)
	}
	if err == nil {
		err = system.Expect(t.Revision, revision)
	}
	return t, err
}

// RemoveTenant removes a tenant with its users, their tokens and its audit. What else
// belongs to it the caller removes before.
func (s *Service) RemoveTenant(ctx context.Context, by *access.Principal, id string, revision uint64) error {
	return removeTenant.Do(ctx, s, by, namedShape{id, revision})
}

func (s *Service) removeTenant(ctx context.Context, at owner.Here, by *access.Principal, n *namedShape) error {
	if err := by.Must(access.PlatformAdmin); err != nil {
		return err
	}
	id, err := access.ParseTenantID(n.Name)
	switch {
	case err != nil:
		return notFound("tenant", id)
	case id == access.Management:
		return api.Refuse(api.ErrConflict, "The tenant %s cannot be removed, because it is the built-in management tenant.", id)
	}
	err = s.turn(ctx, at, by, func(c *change) error {
		t, err := c.tenantToChange(id, n.Revision)
		if err != nil {
			return err
		}
		c.Batch.Delete(wire.ClassTenant, access.TenantKey(id))
		c.Batch.DeleteRange(wire.ClassUser, access.UsersOf(id), wire.PrefixEnd(access.UsersOf(id)))
		for log := range access.AuditLogs {
			prefix := access.AuditOf(log.Of(id))
			c.Batch.DeleteRange(wire.ClassAudit, prefix, wire.PrefixEnd(prefix))
		}
		if err := errors.Join(c.dropTokens(id, ""), c.DropDefinitions(id)); err != nil {
			return err
		}
		c.noteRemoval(id)
		return c.Note(access.Management, "tenant.removed", "tenant/"+id, t, nil)
	})
	if err == nil {
		s.mu.Lock()
		delete(s.buckets, id)
		s.mu.Unlock()
	}
	return err
}
