package api

import (
	"context"

	"dormouse/node/api/access"
)

type callerKey struct{}

// As returns a context that carries the authenticated user p. API requests made with this context run as that
// user without another login. It is meant for users who have already logged in through another interface of
// the node.
func As(ctx context.Context, p *access.Principal) context.Context {
	return context.WithValue(ctx, callerKey{}, p)
}

// Caller returns the principal that As stored in ctx, or nil if the request is not authenticated.
func Caller(ctx context.Context) *access.Principal {
	p, _ := ctx.Value(callerKey{}).(*access.Principal)
	return p
}
