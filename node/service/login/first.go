package login

import (
	"context"
	"encoding/base32"
	"errors"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// AdminName is the user of Management whom the first start makes.
const AdminName = "admin"

// First makes the tenant Management and its user admin, a platform-admin, where there
// is no platform-admin yet who can log in. given is his password, "" for a random one,
// which is returned: this once, for it is stored nowhere. Where there is one already,
// nothing is done and "" returned, whatever was given. It is called where the system
// group is led.
func (s *Service) First(ctx context.Context, given access.Secret) (password access.Secret, err error) {
	if _, found, err := s.anyAdmin(); err != nil || found {
		return "", err
	}
	return s.admin(ctx, given, false)
}

// Again is like First, but resets a lost password. The user admin gets a new password, and can
// log in as a platform-admin again, whatever the state of the account was. Its tokens, sessions and
// second factor are removed, because anybody who had the old password may have created them.
//
// All nodes of a cluster are started with the same password to set. Again does nothing if
// another node has set it since this node started, so a change of leader revokes no new token.
func (s *Service) Again(ctx context.Context, given access.Secret) (password access.Secret, err error) {
	u, _, err := s.user(access.Management, AdminName)
	if err != nil {
		return "", err
	}
	if u.PasswordChanged.After(s.started) && access.Verify(u.Hash, given) {
		return "", nil
	}
	return s.admin(ctx, given, true)
}

// admin gives the first administrator a password; without again only where no
// platform-admin can log in.
func (s *Service) admin(ctx context.Context, given access.Secret, again bool) (password access.Secret, err error) {
	password = given
	if given == "" {
		password = access.Secret(base32.StdEncoding.EncodeToString(randomBytes(15))) // 120 bits, 24 characters
	}
	h, err := s.newHash(ctx, AdminName, password)
	if err != nil {
		return "", err
	}
	at, err := s.here()
	if err != nil {
		return "", err
	}
	made := false
	err = s.turn(ctx, at, nil, func(c *change) error {
		if _, found, err := c.anyAdmin(); err != nil || found && !again {
			return err
		}
		made = true
		return c.makeAdmin(h)
	})
	if err == nil && made && given != "" {
		s.warnOfShortPassword(string(given))
	}
	if err != nil && !errors.Is(err, api.ErrUnknown) || !made || given != "" {
		return "", err
	}
	return password, err
}

// warnOfShortPassword logs that the administrator's configured password violates the login policy. The password is not
// rejected, because a reset must work when nobody can log in to change the policy.
func (s *Service) warnOfShortPassword(password string) {
	policy, _ := s.LoginPolicy(access.Management) // a policy that cannot be read has no objection
	if policy.CheckPassword(password) != nil {
		s.o.Log.Warn("management/admin has been given the configured password, which you should change, because it is shorter than the login policy allows")
	}
}

// HasAdmin says that there is a platform-admin who can log in with a password, as far as
// this node knows.
func (s *Service) HasAdmin() (bool, error) {
	_, found, err := s.anyAdmin()
	return found, err
}

// anyAdmin finds a platform-admin who can log in with a password.
func (s *Service) anyAdmin() (u access.User, found bool, err error) {
	err = s.group.Scan(wire.ClassUser, access.UsersOf(access.Management), nil, false, func(key, value []byte) (bool, error) {
		u, err = access.ParseUser(access.Management, access.UserOfKey(access.Management, key), value)
		found = err == nil && admits(&u)
		return !found, err
	})
	return u, found, err
}

func (c *change) makeAdmin(h access.Secret) error {
	if _, found, err := c.tenant(access.Management); err != nil {
		return err
	} else if !found {
		t := access.Tenant{ID: access.Management, Status: access.Active, Created: c.Now, Revision: 1}
		c.Batch.Put(wire.ClassTenant, access.TenantKey(t.ID), t.Append(nil))
	}
	u, found, err := c.user(access.Management, AdminName) // one who cannot log in
	if err != nil {
		return err
	}
	activity := "user.password"
	if !found {
		activity = "user.created"
		u = access.User{Tenant: access.Management, Name: AdminName, Created: c.Now}
	}
	u.Enabled, u.Hash, u.PasswordChanged = true, h, c.Now
	u.Roles |= access.RolePlatformAdmin
	u.Scope = access.DeviceScope{} // an administrator cannot be limited to device groups
	if err := c.saveUser(&u, activity, nil); err != nil {
		return err
	}
	err = c.dropTokens(u.Tenant, u.Name)
	if err != nil {
		return err
	}
	_, err = c.dropFactor(&u, 0)
	return err
}
