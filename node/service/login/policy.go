package login

import (
	"context"
	"fmt"

	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// LoginPolicy returns the policy of a tenant.
func (s *Service) LoginPolicy(tenant string) (p Policy, err error) {
	err = s.readRecord(policyKey(tenant), &p)
	return p, err
}

// SetLoginPolicy replaces the policy of the tenant in which the caller acts. It also shortens the existing sessions.
func (s *Service) SetLoginPolicy(ctx context.Context, by *access.Principal, c PolicyChange, consent ...string) error {
	needs := access.TenantAdmin
	if by.Tenant == access.Management { // the policy applies to the platform's administrators
		needs |= access.PlatformAdmin
	}
	err := by.Must(needs)
	if err == nil {
		err = c.Check()
	}
	if err == nil && c.RequireSecondFactor && !c.Confirm {
		err = s.confirmRequirement(consent, by.Tenant)
	}
	if err != nil {
		return err
	}
	return setLoginPolicy.Do(ctx, s, by, c)
}

// confirmRequirement asks for consent if requiring the second factor would stop a password that works today.
func (s *Service) confirmRequirement(consent api.Consent, tenant string) error {
	policy, err := s.LoginPolicy(tenant)
	if err != nil || policy.RequireSecondFactor {
		return err
	}
	var users int64
	err = s.group.Page(wire.ClassUser, access.UsersOf(tenant), nil, MaxUsers, func(key, value []byte) error {
		u, err := access.ParseUser(tenant, access.UserOfKey(tenant, key), value)
		if err != nil {
			return err
		}
		f, err := s.factor(tenant, u.Name)
		if u.Enabled && u.Hash != "" && !f.IsEnrolled() {
			users++
		}
		return err
	})
	if err != nil || users == 0 {
		return err
	}
	return consent.Require(platform.Effect{
		Code: RequireFactorEffect, Counts: map[string]int64{"users": users},
		Message: fmt.Sprintf("The number of users who have a password but no second factor is %d. They could do nothing but set one up, "+
			"and all programs and scripts that log in with their passwords would stop working. Give those programs tokens first.", users),
	})
}

func (s *Service) setLoginPolicy(ctx context.Context, at owner.Here, by *access.Principal, want *PolicyChange) error {
	return s.turn(ctx, at, by, func(c *change) error {
		_, found, err := c.tenant(by.Tenant)
		if !found {
			return orNotFound(err, "tenant", by.Tenant)
		}
		before, err := c.LoginPolicy(by.Tenant)
		if err != nil || before == want.Policy {
			return err
		}
		tokens, err := c.tokens(by.Tenant, "")
		if err != nil {
			return err
		}
		for _, t := range tokens {
			limited := want.Limit(t, c.Now)
			if t.Session && limited.Expires.Before(t.Expires) {
				c.putToken(&limited)
			}
		}
		c.putRecord(policyKey(by.Tenant), want.Policy)
		return c.Note(by.Tenant, "loginPolicy.changed", "tenant/"+by.Tenant, before, want.Policy)
	})
}

// extendSessions postpones the expiry of sessions that have just been used.
func (s *Service) extendSessions(ctx context.Context, at owner.Here, _ *access.Principal, used *[]access.TokenID) error {
	return s.turn(ctx, at, nil, func(c *change) error {
		for _, id := range *used {
			t, found, err := c.token(id)
			if err != nil {
				return err
			}
			if !found {
				continue
			}
			policy, err := c.LoginPolicy(t.Tenant)
			if err != nil {
				return err
			}
			t = policy.Limit(t, c.Now)
			c.putToken(&t)
		}
		return nil
	})
}

// newHashIn is newHash for a password that must also satisfy a tenant's policy.
func (s *Service) newHashIn(ctx context.Context, tenant, user string, password access.Secret) (access.Secret, error) {
	policy, err := s.LoginPolicy(tenant)
	if err == nil && password != "" {
		err = policy.CheckPassword(string(password))
	}
	if err != nil {
		return "", err
	}
	return s.newHash(ctx, user, password)
}
