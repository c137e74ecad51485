package streams

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// Users provides the user, tenant and token records that are needed to check a Grant. Package node/service/login
// implements it.
type Users interface {
	AwaitCurrent(context.Context) error
	Self(by *access.Principal) (access.User, error)
	Factor(by *access.Principal, user string) (login.FactorStatus, error)
	Tenant(by *access.Principal, id string) (access.Tenant, error)
	Tokens(by *access.Principal, user string) ([]access.Token, error)
}

// Identity identifies a user and the tenant in which that user acts. It includes their creation times
// in Unix milliseconds, so a user or tenant that is removed and recreated has a different Identity.
type Identity struct {
	Tenant        string `json:"tenant"`
	TenantCreated int64  `json:"tenantCreated"`
	Home          string `json:"home"`
	User          string `json:"user"`
	UserCreated   int64  `json:"userCreated"`
}

// Grant records a successful login in a form that any node can revalidate later, without knowing the
// password or token secret. Grants are stored as JSON (docs/formats/realtime.md).
type Grant struct {
	Identity
	Scope    uint64 `json:"scope"`              // the user's permissions at the time of the login
	Token    uint64 `json:"token,omitempty"`    // ID of the API token or browser session used to log in
	Password int64  `json:"password,omitempty"` // without a token, the time of the last password change
	Expires  int64  `json:"expires,omitempty"`  // expiry time of an OpenID Connect token
	Factor   int64  `json:"factor,omitempty"`   // without a token, the time at which the second factor was enrolled
}

// errLoginEnded reports that the login which a Grant records has become invalid.
var errLoginEnded = api.Refuse(access.ErrUnauthorized, "The login is no longer valid because its user, tenant, password or token was changed or removed, or has expired.")

// errLimitedUser ends or rejects the stream of a user who is limited to device groups.
var errLimitedUser = access.Forbid("streams of changes are not available to users who are limited to device groups")

// NewGrant returns the Grant for a caller who has just been authenticated. authorization is the
// Authorization header of the caller's request.
func (h *Hub) NewGrant(by *access.Principal, authorization string) (Grant, error) {
	if by.Scope.Limited() {
		return Grant{}, errLimitedUser
	}
	g := Grant{
		Identity: Identity{Tenant: by.Tenant, Home: by.Home, User: by.User},
		Scope:    uint64(by.Permissions), Token: uint64(max(by.Token, by.Session)), Expires: expiryOf(authorization),
	}
	user, tenant, err := h.readIdentity(&g.Identity)
	g.UserCreated = user.Created.UnixMilli()
	g.TenantCreated = tenant.Created.UnixMilli()
	if g.Token == 0 && !user.PasswordChanged.IsZero() {
		g.Password = user.PasswordChanged.UnixMilli()
	}
	if err != nil || g.Token != 0 {
		return g, err
	}
	factor, err := h.o.Users.Factor(inspector(&g.Identity), "")
	if factor.Enrolled {
		g.Factor = factor.Since.UnixMilli()
	}
	return g, err
}

// expiryOf returns the expiry time (the exp claim) of a JWT bearer token in Unix milliseconds, or 0 if
// the Authorization header has no JWT. It does not verify the token, because the login has already done
// so.
func expiryOf(authorization string) int64 {
	parts := strings.Split(authorization, ".")
	if len(parts) != 3 {
		return 0
	}
	var claims struct{ Exp float64 }
	text, _ := base64.RawURLEncoding.DecodeString(parts[1])
	_ = json.Unmarshal(text, &claims) // Exp stays zero if the text is not a JWT
	return int64(claims.Exp * 1000)
}

// Check revalidates a Grant, and returns its principal with the permissions that the user still has. It
// returns access.ErrUnauthorized if the login has become invalid.
func (h *Hub) Check(g *Grant) (access.Principal, error) {
	err := h.o.Users.AwaitCurrent(context.Background())
	if err != nil {
		return access.Principal{}, err
	}
	user, tenant, err := h.readIdentity(&g.Identity)
	if err != nil {
		return access.Principal{}, err
	}
	factor, err := h.o.Users.Factor(inspector(&g.Identity), "")
	if err != nil {
		return access.Principal{}, err
	}
	mustEnrol := factor.Required && !factor.Enrolled && !user.IsExternal()
	now := time.Now()
	valid := user.Enabled && user.Created.UnixMilli() == g.UserCreated && tenant.Created.UnixMilli() == g.TenantCreated &&
		(g.Expires == 0 || now.UnixMilli() < g.Expires)
	if g.Token == 0 {
		valid = valid && (user.PasswordChanged.IsZero() || user.PasswordChanged.UnixMilli() == g.Password)
		lacksFactor := mustEnrol || factor.Enrolled && factor.Since.UnixMilli() != g.Factor
		valid = valid && (!lacksFactor || g.Expires != 0) // a provider vouches for its own tokens
	} else {
		tokens, err := h.o.Users.Tokens(inspector(&g.Identity), "")
		if err != nil {
			return access.Principal{}, err
		}
		valid = valid && slices.ContainsFunc(tokens, func(t access.Token) bool {
			return uint64(t.ID) == g.Token && (t.Expires.IsZero() || now.Before(t.Expires)) && (!t.Session || !mustEnrol)
		})
	}
	if !valid {
		return access.Principal{}, errLoginEnded
	}
	if user.Scope.Limited() {
		return access.Principal{}, errLimitedUser
	}
	return access.Act(&user, g.Tenant, access.Permissions(g.Scope))
}

// readIdentity loads the user of an Identity and the tenant in which that user acts. It returns
// errLoginEnded if either does not exist, or if the user's home tenant is not active.
func (h *Hub) readIdentity(id *Identity) (user access.User, tenant access.Tenant, err error) {
	var home access.Tenant
	by := inspector(id)
	user, err = h.o.Users.Self(by)
	if err == nil {
		home, err = h.o.Users.Tenant(by, id.Home)
	}
	if err == nil {
		tenant, err = h.o.Users.Tenant(by, id.Tenant)
	}
	if errors.Is(err, api.ErrNotFound) || err == nil && home.Status != access.Active {
		err = errLoginEnded
	}
	return user, tenant, err
}

// inspector returns the privileged principal with which the node reads the user, tenant and token
// records of an Identity.
func inspector(id *Identity) *access.Principal {
	return &access.Principal{Tenant: id.Home, Home: id.Home, User: id.User, Permissions: access.TenantRead | access.PlatformAdmin}
}

// IsRefused reports whether err is an authentication or permission error. Such an error is permanent,
// so the client should not retry.
func IsRefused(err error) bool {
	return errors.Is(err, access.ErrUnauthorized) || errors.Is(err, access.ErrForbidden)
}
