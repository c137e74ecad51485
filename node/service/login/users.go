package login

import (
	"context"
	"fmt"

	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/service/settings"
)

// Users lists the users of the tenant that he acts in, by name.
func (s *Service) Users(by *access.Principal, after string, limit int) (list []access.User, err error) {
	if err := by.Must(access.UserRead); err != nil {
		return nil, err
	}
	var from []byte
	if after != "" {
		from = access.UserKey(by.Tenant, after)
	}
	err = s.group.Page(wire.ClassUser, access.UsersOf(by.Tenant), from, limit, func(key, value []byte) error {
		u, err := access.ParseUser(by.Tenant, access.UserOfKey(by.Tenant, key), value)
		list = append(list, u)
		return err
	})
	return list, err
}

// User is one of the tenant that he acts in.
func (s *Service) User(by *access.Principal, name string) (access.User, error) {
	if err := by.Must(access.UserRead); err != nil {
		return access.User{}, err
	}
	return s.found(by.Tenant, name)
}

// Self is the record of who is logged in.
func (s *Service) Self(by *access.Principal) (access.User, error) { return s.found(by.Home, by.User) }

func (s *Service) found(tenant, name string) (access.User, error) {
	name, err := access.ParseUserName(name)
	if err != nil {
		return access.User{}, notFound("user", name)
	}
	u, found, err := s.user(tenant, name)
	if err == nil && !found {
		err = notFound("user", name)
	}
	return u, err
}

// CreateUser makes a user in the tenant that he acts in. Nobody gives a role that
// allows more than he may.
func (s *Service) CreateUser(ctx context.Context, by *access.Principal, n access.NewUser) (access.User, error) {
	got, err := createUser.Call(ctx, s, by, newUserShape{n, string(n.Password)})
	return got.user(err)
}

func (s *Service) createUser(ctx context.Context, at owner.Here, by *access.Principal, n *newUserShape) (made recordShape, err error) {
	if err := by.Grants(n.Roles); err != nil {
		return made, err
	}
	name, err := access.ParseUserName(n.Name)
	if err != nil {
		return made, system.Refusal(err)
	}
	if err := checkOwn("customProperties", &n.Custom); err != nil {
		return made, err
	}
	h, err := s.newHashIn(ctx, by.Tenant, name, access.Secret(n.Clear))
	if err != nil {
		return made, err
	}
	err = s.turn(ctx, at, by, func(c *change) error {
		if err := c.roomForUser(by.Tenant, name); err != nil {
			return err
		}
		u := access.User{
			Tenant: by.Tenant, Name: name, FirstName: n.FirstName, LastName: n.LastName, Email: n.Email, Phone: n.Phone,
			Roles: n.Roles, Enabled: !n.Disabled, Hash: h, Created: c.Now, Custom: n.Custom, Scope: n.Scope,
		}
		if h != "" {
			u.PasswordChanged = c.Now
		}
		err := c.saveUser(&u, "user.created", nil)
		made = shapeOfUser(&u)
		return err
	})
	return made, err
}

// newHash is that of a password which may be set; "" of none.
func (s *Service) newHash(ctx context.Context, user string, password access.Secret) (access.Secret, error) {
	if password == "" {
		return "", nil
	}
	if err := access.CheckPassword(user, password); err != nil {
		return "", system.Refusal(err)
	}
	if IsCommonPassword(string(password)) {
		return "", ErrCommonPassword
	}
	return s.hash(ctx, password)
}

func (c *change) roomForUser(tenant, name string) error {
	if _, found, err := c.tenant(tenant); err != nil || !found {
		return orNotFound(err, "tenant", tenant)
	}
	if _, found, err := c.user(tenant, name); err != nil {
		return err
	} else if found {
		return api.Refuse(api.ErrConflict, "The user %q already exists.", name)
	}
	n, err := c.Count(wire.ClassUser, access.UsersOf(tenant))
	if err == nil && n >= MaxUsers {
		err = api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d users.", n)
	}
	return err
}

// checkOwn validates the custom JSON that a client wants to store in a field of a record. The argument o may be nil.
func checkOwn(field string, o *access.Own) error {
	if o == nil || *o == "" {
		return nil
	}
	if err := o.Check(field); err != nil {
		return system.Refusal(err)
	}
	return nil
}

// ChangeUser changes a user of the tenant that he acts in. Who logged in with his password
// may change his own settings.
func (s *Service) ChangeUser(ctx context.Context, by *access.Principal, name string, n access.UserChange, revision uint64) (access.User, error) {
	got, err := changeUser.Call(ctx, s, by, userChangeShape{name, revision, n, (*string)(n.Password)})
	return got.user(err)
}

func (s *Service) changeUser(ctx context.Context, at owner.Here, by *access.Principal, n *userChangeShape) (changed recordShape, err error) {
	n.Password = (*access.Secret)(n.Clear)
	himself := by.Token == 0 && by.Tenant == by.Home && n.User == by.User && n.Personal()
	if err := by.Must(access.UserAdmin); err != nil && !himself {
		return changed, err
	}
	if err := checkOwn("customProperties", n.Custom); err != nil {
		return changed, err
	}
	var h access.Secret
	if n.Clear != nil {
		if h, err = s.newHashIn(ctx, by.Tenant, n.User, access.Secret(*n.Clear)); err != nil {
			return changed, err
		}
	}
	err = s.turn(ctx, at, by, func(c *change) (err error) {
		var u access.User
		if himself {
			u, err = c.found(by.Home, by.User)
		} else {
			u, err = c.userToChange(n.User, n.Revision)
		}
		if err != nil {
			return err
		}
		before := u
		set(&u.Custom, n.Custom)
		set(&u.FirstName, n.FirstName)
		set(&u.LastName, n.LastName)
		set(&u.Email, n.Email)
		set(&u.Phone, n.Phone)
		set(&u.Roles, n.Roles)
		set(&u.Scope, n.Scope)
		set(&u.Enabled, n.Enabled)
		if n.Clear != nil {
			u.Hash, u.PasswordChanged = h, c.Now
		}
		if n.Clear != nil || before.Enabled && !u.Enabled {
			if err := c.endSessions(&u, 0); err != nil {
				return err
			}
		}
		err = c.replaceUser(&before, &u, "user.changed")
		changed = shapeOfUser(&u)
		return err
	})
	return changed, err
}

// userToChange is one whom he may change.
func (c *change) userToChange(name string, revision uint64) (access.User, error) {
	u, err := c.found(c.By.Tenant, name)
	if err == nil {
		err = c.By.Grants(u.Roles)
	}
	if err == nil {
		err = system.Expect(u.Revision, revision)
	}
	return u, err
}

// replaceUser writes a user who was another before.
func (c *change) replaceUser(before, u *access.User, activity string) error {
	if *u == *before {
		return nil
	}
	if err := c.By.Grants(u.Roles); u.Roles != before.Roles && err != nil {
		return err
	}
	if err := checkExternalChange(before, u); err != nil {
		return err
	}
	if err := c.keepAdmin(before, u); err != nil {
		return err
	}
	return c.saveUser(u, activity, before)
}

// keepAdmin refuses to take away the last platform-admin who can log in with a password, and keeps the users of
// another tenant from taking away its last administrator. The argument after is nil if the user is removed.
func (c *change) keepAdmin(before, after *access.User) error {
	qualifies := admits
	reason := "the last platform-admin who can log in with a password"
	if before.Tenant != access.Management {
		if c.By.Home != before.Tenant { // a platform-admin can appoint another one
			return nil
		}
		qualifies = managesUsers
		reason = "the tenant's only administrator. Give another user the role tenant-admin first"
	}
	if !qualifies(before) || after != nil && qualifies(after) {
		return nil
	}
	another := false
	err := c.Scan(wire.ClassUser, access.UsersOf(before.Tenant), nil, false, func(key, value []byte) (bool, error) {
		name := access.UserOfKey(before.Tenant, key)
		u, err := access.ParseUser(before.Tenant, name, value)
		another = err == nil && name != before.Name && qualifies(&u)
		return !another, err
	})
	if err == nil && !another {
		err = api.Refuse(api.ErrConflict, "This change is not allowed because %s is %s.", before.Name, reason)
	}
	return err
}

func admits(u *access.User) bool {
	return u.Tenant == access.Management && u.Enabled && u.Hash != "" && u.Roles&access.RolePlatformAdmin != 0
}

func managesUsers(u *access.User) bool {
	return u.Enabled && access.Allows(u.Roles, access.UserAdmin) && u.Scope == access.DeviceScope{}
}

// RemoveUser removes a user and his tokens.
func (s *Service) RemoveUser(ctx context.Context, by *access.Principal, name string, revision uint64) error {
	return removeUser.Do(ctx, s, by, namedShape{name, revision})
}

func (s *Service) removeUser(ctx context.Context, at owner.Here, by *access.Principal, n *namedShape) error {
	return s.turn(ctx, at, by, func(c *change) error {
		u, err := c.userToChange(n.Name, n.Revision)
		if err == nil {
			err = c.keepAdmin(&u, nil)
		}
		if err == nil {
			err = c.dropTokens(u.Tenant, u.Name)
		}
		if err != nil {
			return err
		}
		settings.DeletePreferences(c.Change, u.Tenant, u.Name)
		if u.IsExternal() {
			c.Batch.Delete(wire.ClassDefinition, access.IdentityKey(u.Tenant, u.Identity))
			c.Batch.Delete(wire.ClassDefinition, grantsKey(u.Tenant, u.Name))
		}
		c.Batch.Delete(wire.ClassDefinition, factorKey(u.Tenant, u.Name))
		c.Batch.Delete(wire.ClassUser, access.UserKey(u.Tenant, u.Name))
		return c.Note(u.Tenant, "user.removed", "user/"+u.Name, u, nil)
	})
}

// ChangePassword gives who is logged in another password. He says the one that he has,
// and a wrong one counts as a failed login.
func (s *Service) ChangePassword(ctx context.Context, by *access.Principal, old, password access.Secret) error {
	return changePassword.Do(ctx, s, by, passwordShape{string(old), string(password), uint64(by.Session)})
}

func (s *Service) changePassword(ctx context.Context, at owner.Here, by *access.Principal, w *passwordShape) error {
	old, password := access.Secret(w.Old), access.Secret(w.New)
	if by.Token != 0 {
		return access.Forbid("%s logged in with a token, and a token cannot be used to change passwords", by.Actor())
	}
	if password == "" {
		return api.Refuse(api.ErrUnprocessable, "The new password must not be empty.")
	}
	if u, err := s.Self(by); err == nil && u.IsExternal() {
		return errNoPassword(&u)
	}
	l := access.Login{Tenant: by.Home, Home: by.Home, User: by.User, Password: old}
	before, err := s.proveUser(ctx, &l, by.Source)
	s.noteFailure(&l, by.Source, err)
	if err == access.ErrUnauthorized {
		return access.Forbid("the old password is wrong")
	}
	if err != nil {
		return err
	}
	h, err := s.newHashIn(ctx, by.Home, by.User, password)
	if err != nil {
		return err
	}
	return s.turn(ctx, at, by, func(c *change) error {
		u, err := c.found(by.Home, by.User)
		if err != nil {
			return err
		}
		if u.Hash != before.Hash {
			return api.Refuse(api.ErrConflict, "Another request changed the password in the meantime.")
		}
		was := u
		u.Hash, u.PasswordChanged = h, c.Now
		if err := c.endSessions(&u, access.TokenID(w.Session)); err != nil {
			return err
		}
		return c.saveUser(&u, "user.password", was)
	})
}

// UnlockUser lets a user try again who failed too often, at every node and from
// every address.
func (s *Service) UnlockUser(ctx context.Context, by *access.Principal, name string) error {
	err := unlockUser.Do(ctx, s, by, namedShape{Name: name})
	if err == nil {
		s.Forget(by.Tenant, name)
	}
	return err
}

func (s *Service) unlockUser(ctx context.Context, at owner.Here, by *access.Principal, n *namedShape) error {
	if err := by.Must(access.UserAdmin); err != nil {
		return err
	}
	u, err := s.found(by.Tenant, n.Name)
	if err != nil {
		return err
	}
	s.Forget(u.Tenant, u.Name)
	for _, subject := range []access.Subject{access.Name(u.Tenant, u.Name), codeSubject(u.Tenant, u.Name)} {
		if err := s.unlock(ctx, at, subject); err != nil {
			return fmt.Errorf("cannot unlock %s/%s: %w", u.Tenant, u.Name, err)
		}
	}
	return s.turn(ctx, at, by, func(c *change) error {
		c.markUnlocked(&u)
		return c.Note(u.Tenant, "user.unlocked", "user/"+u.Name, nil, nil)
	})
}

// Forget ends what this node counted of a user's failures.
func (s *Service) Forget(tenant, name string) {
	if name, err := access.ParseUserName(name); err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.limiter.Forget(access.Name(tenant, name))
		s.limiter.Forget(codeSubject(tenant, name))
	}
}
