// Package accesstest provides fixed callers, for tests of what lies behind the login.
package accesstest

import (
	"context"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Everybody is an api.Access for tests of what is behind the login: whoever comes is a
// platform-admin of Management. It has no users.
type Everybody struct{ api.Access }

// Someone is one of a tenant who may do some things.
type Someone struct {
	Everybody
	Of  string
	May access.Permissions
}

// Login implements api.Access.
func (s Someone) Login(context.Context, access.Request) (access.Principal, error) {
	return access.Principal{Tenant: s.Of, Home: s.Of, User: "someone", Permissions: s.May}, nil
}

// Login implements api.Access.
func (Everybody) Login(_ context.Context, r access.Request) (access.Principal, error) {
	return access.Principal{
		Tenant: access.Management, Home: access.Management, User: "test", Permissions: access.AllPermissions, Source: r.Source,
	}, nil
}

// Admit implements api.Access.
func (Everybody) Admit(*access.Principal) error { return nil }

// Record implements api.Access.
func (Everybody) Record(context.Context, *access.Principal, access.Record) error { return nil }

// RecordFirst implements api.Access.
func (Everybody) RecordFirst(context.Context, *access.Principal, []access.Record) error { return nil }
