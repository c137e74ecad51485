package login

import (
	"context"
	"errors"
	"fmt"

	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/persistence/seal"
)

func (s *Service) factor(tenant, user string) (f Factor, err error) {
	err = s.readRecord(factorKey(tenant, user), &f)
	return f, err
}

func (s *Service) sealSecret(key []byte, secret string) []byte {
	return s.o.Sealer().Seal(nil, []byte(secret), nodeenv.SealPlace(wire.ClassDefinition, key))
}

func (s *Service) openSecret(key []byte, f *Factor) (string, error) {
	secret, err := s.o.Sealer().Open(nil, f.Secret, nodeenv.SealPlace(wire.ClassDefinition, key))
	if errors.Is(err, seal.ErrKey) {
		return "", api.Refuse(api.ErrConflict, "The second factor cannot be checked, because its seal key is lost. "+
			"An administrator must reset the factor.")
	}
	if err != nil {
		return "", fmt.Errorf("cannot decrypt the record %q: %w", key, err)
	}
	return string(secret), nil
}

// Factor describes the second factor of a user, or for "" that of the caller.
func (s *Service) Factor(by *access.Principal, name string) (FactorStatus, error) {
	tenant, name, err := s.whose(by, name, access.UserRead)
	if err != nil {
		return FactorStatus{}, err
	}
	f, err := s.factor(tenant, name)
	if err != nil {
		return FactorStatus{}, err
	}
	until, err := s.lockedUntil(tenant, name)
	if err != nil {
		return FactorStatus{}, err
	}
	policy, err := s.LoginPolicy(tenant)
	return FactorStatus{
		Enrolled: f.IsEnrolled(), Since: f.Enrolled, RecoveryCodes: len(f.Recovery), Required: policy.RequireSecondFactor,
		LockedUntil: until,
	}, err
}

// mayChangeOwnFactor returns an error unless the caller is a person who has logged in with a password.
func (s *Service) mayChangeOwnFactor(by *access.Principal) error {
	u, err := s.Self(by)
	switch {
	case err != nil:
		return err
	case by.Token != 0:
		return access.Forbid("%s logged in with a token, and a token cannot be used to change the second factor", by.Actor())
	case u.IsExternal():
		return api.Refuse(api.ErrConflict, "%s uses single sign-on, so the identity provider is responsible for the second factor.", u.Name)
	case s.o.Sealer == nil:
		return api.Refuse(api.ErrConflict, "This node has no seal key with which to store a second factor.")
	}
	return nil
}

// confirmPassword keeps somebody who has found an open browser from changing the second factor.
func (s *Service) confirmPassword(ctx context.Context, by *access.Principal, password string) error {
	err := s.mayChangeOwnFactor(by)
	if err != nil {
		return err
	}
	login := access.Login{Tenant: by.Home, Home: by.Home, User: by.User, Password: access.Secret(password)}
	_, err = s.proveUser(ctx, &login, by.Source)
	s.noteFailure(&login, by.Source, err)
	if err == access.ErrUnauthorized {
		return access.Forbid("the password is wrong")
	}
	return err
}

// BeginEnrolment gives the caller a new secret, which has no effect until ConfirmEnrolment.
func (s *Service) BeginEnrolment(ctx context.Context, by *access.Principal) (Enrolment, error) {
	err := s.mayChangeOwnFactor(by)
	if err != nil {
		return Enrolment{}, err
	}
	return beginEnrolment.Call(ctx, s, by, owner.Nothing{})
}

func (s *Service) beginEnrolment(ctx context.Context, at owner.Here, by *access.Principal, _ *owner.Nothing) (Enrolment, error) {
	management, _, err := s.tenant(access.Management)
	if err != nil {
		return Enrolment{}, err
	}
	enrolment, err := NewEnrolment(Issuer(s.o.PublicHost, management.Created), by.Actor())
	if err != nil {
		return enrolment, err
	}
	return enrolment, s.turn(ctx, at, by, func(c *change) error {
		_, _, err := c.unenrolledCaller()
		if err != nil {
			return err
		}
		key := factorKey(by.Home, by.User)
		c.putRecord(key, Factor{Secret: c.sealSecret(key, enrolment.Secret)})
		return nil
	})
}

func (c *change) unenrolledCaller() (u access.User, f Factor, err error) {
	u, err = c.Self(c.By)
	if err != nil {
		return u, f, err
	}
	f, err = c.factor(u.Tenant, u.Name)
	if f.IsEnrolled() {
		err = api.Refuse(api.ErrConflict, "You already have a second factor. To replace it, remove it first.")
	}
	return u, f, err
}

// factorChange is the argument of confirmEnrolment and removeFactor.
type factorChange struct {
	User    string         `json:"user,omitempty"` // empty for the caller
	Code    string         `json:"code,omitempty"`
	Session access.TokenID `json:"session,omitempty"` // the session that continues
}

// ConfirmEnrolment puts the caller's new secret into effect, and ends the caller's other sessions.
func (s *Service) ConfirmEnrolment(ctx context.Context, by *access.Principal, c FactorConfirmation) (RecoveryCodes, error) {
	err := s.confirmPassword(ctx, by, c.Password)
	if err != nil {
		return RecoveryCodes{}, err
	}
	return confirmEnrolment.Call(ctx, s, by, factorChange{Code: c.Code, Session: by.Session})
}

func (s *Service) confirmEnrolment(ctx context.Context, at owner.Here, by *access.Principal, want *factorChange) (codes RecoveryCodes, err error) {
	err = s.turn(ctx, at, by, func(c *change) error {
		u, f, err := c.unenrolledCaller()
		if err != nil {
			return err
		}
		if f.Secret == nil {
			return api.Refuse(api.ErrConflict, "There is no second factor to confirm. Begin the enrolment first.")
		}
		key := factorKey(u.Tenant, u.Name)
		secret, err := c.openSecret(key, &f)
		if err != nil {
			return err
		}
		isValid := f.Spend(Identify(secret, want.Code, c.Now))
		if !isValid {
			return api.Refuse(api.ErrUnprocessable, "The code is wrong. Check that the app has the newest secret, and that its clock is right.")
		}
		codes = f.Enrol(c.Now)
		c.putRecord(key, f)
		err = c.endSessions(&u, want.Session)
		if err != nil {
			return err
		}
		return c.Note(u.Tenant, "user.secondFactorEnrolled", "user/"+u.Name, nil, nil)
	})
	return codes, err
}

// RemoveFactor removes the caller's own second factor.
func (s *Service) RemoveFactor(ctx context.Context, by *access.Principal, password string) error {
	err := s.confirmPassword(ctx, by, password)
	if err != nil {
		return err
	}
	return removeFactor.Do(ctx, s, by, factorChange{Session: by.Session})
}

// ResetFactor removes the second factor of a user whom the caller may change, and ends that user's sessions.
func (s *Service) ResetFactor(ctx context.Context, by *access.Principal, user string) error {
	u, err := s.User(by, user)
	if err != nil {
		return err
	}
	if u.Tenant == by.Home && u.Name == by.User {
		return access.Forbid("removing your own second factor needs your password; use your account page, or dormouse second-factor remove")
	}
	return removeFactor.Do(ctx, s, by, factorChange{User: u.Name})
}

func (s *Service) removeFactor(ctx context.Context, at owner.Here, by *access.Principal, want *factorChange) error {
	return s.turn(ctx, at, by, func(c *change) error {
		u, err := c.Self(by)
		if want.User != "" {
			u, err = c.userToChange(want.User, 0)
		}
		if err != nil {
			return err
		}
		wasEnrolled, err := c.dropFactor(&u, want.Session)
		if err == nil && !wasEnrolled {
			return api.Refuse(api.ErrNotFound, "The user %q has no second factor.", u.Name)
		}
		return err
	})
}

// dropFactor removes a user's factor, if there is one, and ends all sessions but one.
func (c *change) dropFactor(u *access.User, keptSession access.TokenID) (wasEnrolled bool, err error) {
	f, err := c.factor(u.Tenant, u.Name)
	if err != nil || !f.IsEnrolled() {
		return false, err
	}
	c.Batch.Delete(wire.ClassDefinition, factorKey(u.Tenant, u.Name))
	err = c.endSessions(u, keptSession)
	if err != nil {
		return true, err
	}
	return true, c.Note(u.Tenant, "user.secondFactorRemoved", "user/"+u.Name, nil, nil)
}

// Reseal encrypts the second factors of the given tenants again if they use an older seal key.
func (s *Service) Reseal(ctx context.Context, tenants []string) (count int, err error) {
	for _, tenant := range tenants {
		outdated, err := s.outdatedFactors(access.Named(tenant))
		if len(outdated) > 0 {
			err = resealFactors.Do(ctx, s, nil, access.Named(tenant))
		}
		if err != nil {
			return count, err
		}
		count += len(outdated)
	}
	return count, nil
}

// outdatedFactors returns the factors that use an older seal key, by the keys of their records.
func (s *Service) outdatedFactors(tenant string) (map[string]Factor, error) {
	outdated := map[string]Factor{}
	return outdated, s.group.Scan(wire.ClassDefinition, factorKey(tenant, ""), nil, false, func(key, value []byte) (bool, error) {
		var f Factor
		err := parseRecord(key, value, &f)
		if err == nil && !s.o.Sealer().Current(f.Secret) {
			outdated[string(key)] = f
		}
		return true, err
	})
}

func (s *Service) resealFactors(ctx context.Context, at owner.Here, _ *access.Principal, tenant *string) error {
	return s.turn(ctx, at, nil, func(c *change) error {
		outdated, err := c.outdatedFactors(*tenant)
		for key, f := range outdated {
			secret, err := c.openSecret([]byte(key), &f)
			if err != nil {
				return fmt.Errorf("cannot re-encrypt the record %q: %w", key, err)
			}
			f.Secret = c.sealSecret([]byte(key), secret)
			c.putRecord([]byte(key), f)
		}
		return err
	})
}
