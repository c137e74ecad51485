package api

import (
	"context"
	"time"

	"dormouse/node/api/access"
)

// Access authenticates and authorizes API callers, and manages users, tenants, tokens and the audit log.
// Reads are served from this node's replica, which includes a change by the time the method that made the
// change returns. A call that the caller is not permitted to make returns access.ErrForbidden. All methods
// may be called concurrently.
type Access interface {
	// Login says who makes a request: access.ErrUnauthorized, *access.Throttled.
	Login(ctx context.Context, r access.Request) (access.Principal, error)
	// Admit counts a request against the rate of its tenant: *access.Throttled.
	Admit(by *access.Principal) error
	Users
	Tenants
	Tokens
	// Audit lists entries of the tenant that is acted in that are older than one, newest
	// first; 0: from the newest on.
	Audit(by *access.Principal, before access.AuditID, limit int) ([]access.Entry, error)
	// EachChange calls visit for the entries about changes within a span of time that contain one of the texts, newest
	// first, until visit returns false. trimmed is the time before which entries have been deleted, or zero if none have.
	EachChange(by *access.Principal, within Span, texts []string, visit func(*access.Entry) bool) (trimmed time.Time, err error)
	// Record has the entry written of a change that was made, of a device say. It does so even if ctx is done.
	Record(ctx context.Context, by *access.Principal, r access.Record) error
	// RecordFirst returns once the entries are committed. It is for a change that must not be made without them.
	RecordFirst(ctx context.Context, by *access.Principal, records []access.Record) error
}

// Users manages the user accounts of the tenant in which the caller acts. A method with a revision argument
// returns ErrConflict if the user's record has a different revision. A revision of 0 skips this check.
type Users interface {
	Self(by *access.Principal) (access.User, error)
	User(by *access.Principal, name string) (access.User, error)
	// Users lists those behind a name, in order.
	Users(by *access.Principal, after string, limit int) ([]access.User, error)
	CreateUser(ctx context.Context, by *access.Principal, n access.NewUser) (access.User, error)
	ChangeUser(ctx context.Context, by *access.Principal, name string, n access.UserChange, revision uint64) (access.User, error)
	RemoveUser(ctx context.Context, by *access.Principal, name string, revision uint64) error
	// ChangePassword is of who is logged in.
	ChangePassword(ctx context.Context, by *access.Principal, old, password access.Secret) error
	UnlockUser(ctx context.Context, by *access.Principal, name string) error
}

// Tenants manages tenants. A platform administrator has access to all tenants, and any other caller only to
// the tenant in which it acts.
type Tenants interface {
	Tenant(by *access.Principal, id string) (access.Tenant, error)
	Tenants(by *access.Principal, after string, limit int) ([]access.Tenant, error)
	CreateTenant(ctx context.Context, by *access.Principal, n access.NewTenant, consent ...string) (access.Tenant, error)
	ChangeTenant(ctx context.Context, by *access.Principal, id string, n access.TenantChange, revision uint64) (access.Tenant, error)
	RemoveTenant(ctx context.Context, by *access.Principal, id string, revision uint64) error
}

// Tokens lists, creates and revokes the access tokens of users. An empty user name means the caller.
type Tokens interface {
	Tokens(by *access.Principal, user string) ([]access.Token, error)
	// MakeToken returns the text of the token, which is shown this once.
	MakeToken(ctx context.Context, by *access.Principal, n access.NewToken) (access.Token, access.Secret, error)
	RevokeToken(ctx context.Context, by *access.Principal, id access.TokenID) error
}
