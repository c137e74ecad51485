package streams

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

// Users reads the records against which a Grant is checked. backend.Access implements it.
type Users interface {
	Self(by *access.Principal) (access.User, error)
	Tenant(by *access.Principal, id string) (access.Tenant, error)
	Tokens(by *access.Principal, user string) ([]access.Token, error)
}

// Identity names a user in the tenant that the user acts in. A user or tenant that is removed and
// made again has another Identity. Times are Unix milliseconds.
type Identity struct {
	Tenant        string `json:"tenant"`
	TenantCreated int64  `json:"tenantCreated"`
	Home          string `json:"home"`
	User          string `json:"user"`
	UserCreated   int64  `json:"userCreated"`
}

// Grant is a login that can be checked again at any node, without its secret. Its JSON is stored
// (docs/formats/realtime.md).
type Grant struct {
	Identity
	Scope    uint64 `json:"scope"`              // the permissions at the login
	Token    uint64 `json:"token,omitempty"`    // the API token or browser session of the login
	Password int64  `json:"password,omitempty"` // without a token: when the password was last changed
	Expires  int64  `json:"expires,omitempty"`  // of an OpenID Connect token
}

// errLoginEnded says that a Grant holds no more.
var errLoginEnded = backend.Refuse(access.ErrUnauthorized, "The login has ended: its user, tenant, password or token was changed or removed, or has expired.")

// NewGrant returns the grant of a caller who has just logged in with that Authorization header.
func (h *Hub) NewGrant(by *access.Principal, authorization string) (Grant, error) {
	g := Grant{
		Identity: Identity{Tenant: by.Tenant, Home: by.Home, User: by.User},
		Scope:    uint64(by.Permissions), Token: uint64(max(by.Token, by.Session)), Expires: expiryOf(authorization),
	}
	user, tenant, err := h.readIdentity(&g.Identity)
	g.UserCreated, g.TenantCreated = user.Created.UnixMilli(), tenant.Created.UnixMilli()
	if g.Token == 0 && !user.PasswordChanged.IsZero() {
		g.Password = user.PasswordChanged.UnixMilli()
	}
	return g, err
}

// expiryOf reads the claim exp of a bearer token that is a JWT, and returns 0 for other logins. The
// login has verified the token.
func expiryOf(authorization string) int64 {
	parts := strings.Split(authorization, ".")
	if len(parts) != 3 {
		return 0
	}
	var claims struct{ Exp float64 }
	text, _ := base64.RawURLEncoding.DecodeString(parts[1])
	_ = json.Unmarshal(text, &claims) // what is no JWT leaves Exp zero
	return int64(claims.Exp * 1000)
}

// Check returns who a grant stands for now, with the permissions that the user still has. It
// returns access.ErrUnauthorized if the login has ended. It reads only this node's records.
func (h *Hub) Check(g *Grant) (access.Principal, error) {
	user, tenant, err := h.readIdentity(&g.Identity)
	if err != nil {
		return access.Principal{}, err
	}
	now := time.Now()
	valid := user.Enabled && user.Created.UnixMilli() == g.UserCreated && tenant.Created.UnixMilli() == g.TenantCreated &&
		(g.Expires == 0 || now.UnixMilli() < g.Expires)
	if g.Token == 0 {
		valid = valid && (user.PasswordChanged.IsZero() || user.PasswordChanged.UnixMilli() == g.Password)
	} else {
		tokens, err := h.o.Users.Tokens(inspector(&g.Identity), "")
		if err != nil {
			return access.Principal{}, err
		}
		valid = valid && slices.ContainsFunc(tokens, func(t access.Token) bool {
			return uint64(t.ID) == g.Token && (t.Expires.IsZero() || now.Before(t.Expires))
		})
	}
	if !valid {
		return access.Principal{}, errLoginEnded
	}
	return access.Act(&user, g.Tenant, access.Permissions(g.Scope))
}

// readIdentity reads the user, and the tenant that the user acts in. The user's own tenant must be
// active.
func (h *Hub) readIdentity(id *Identity) (user access.User, tenant access.Tenant, err error) {
	var home access.Tenant
	by := inspector(id)
	if user, err = h.o.Users.Self(by); err == nil {
		home, err = h.o.Users.Tenant(by, id.Home)
	}
	if err == nil {
		tenant, err = h.o.Users.Tenant(by, id.Tenant)
	}
	if errors.Is(err, backend.ErrNotFound) || err == nil && home.Status != access.Active {
		err = errLoginEnded
	}
	return user, tenant, err
}

// inspector is the principal with which the node reads the records of a user.
func inspector(id *Identity) *access.Principal {
	return &access.Principal{Tenant: id.Home, Home: id.Home, User: id.User, Permissions: access.TenantRead | access.PlatformAdmin}
}

// IsRefused reports that an error ends a login for good, so that its client should not try again.
func IsRefused(err error) bool {
	return errors.Is(err, access.ErrUnauthorized) || errors.Is(err, access.ErrForbidden)
}
