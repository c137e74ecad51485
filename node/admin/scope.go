package admin

import (
	"context"
	"net/http"

	"dormouse/node/api"
	"dormouse/node/core/scope"
)

// scopeClass says how a route treats users who are limited to device groups. Every route must declare its
// class. The OpenAPI document publishes it as x-scope.
type scopeClass string

const (
	// denied responds to a limited user with 403. It is the right class whenever there is any doubt.
	denied scopeClass = "denied"
	// neutral serves a limited user like any other. Such a route must reveal nothing about devices or groups.
	neutral scopeClass = "neutral"
	// filtered serves a limited user with only what is in the user's scope. The handler must reach data only
	// through site.in, site.telemetry and narrowed.
	filtered scopeClass = "filtered"
)

// scopedRequest is what a filtered route may use on behalf of a limited user. The zero value gives access
// to nothing.
type scopedRequest struct {
	scope   *scope.Scope
	backend scope.Backend
}

type scopedRequestKey struct{}

// authorize checks that the caller of a request may use the route m, and returns the request for m's handler.
//
// A user who is limited to device groups arrives here without any permissions (see access.Act). This is the
// only place in which the API restores them, and it does so only for neutral and filtered routes.
func (s *site) authorize(r *http.Request, m *route) (*http.Request, error) {
	by := callerOf(r)
	switch {
	case m == nil: // the path does not have the method
		return r, nil
	case !by.Scope.Limited():
		return r, by.Must(m.serve.needs)
	case m.scope != neutral && m.scope != filtered:
		return r, scope.ErrDenied
	}
	by = by.InScope()
	err := by.Must(m.serve.needs)
	var restricted scopedRequest
	if err == nil && m.scope == filtered {
		whole := s.Backend(by.Tenant)
		restricted.scope, err = scope.Resolve(r.Context(), whole, by.Scope)
		if err == nil {
			restricted.backend, err = scope.NewBackend(restricted.scope, whole)
		}
	}
	if err != nil {
		return r, err
	}
	return r.WithContext(context.WithValue(api.As(r.Context(), by), scopedRequestKey{}, restricted)), nil
}

func scopedRequestOf(r *http.Request) scopedRequest {
	restricted, _ := r.Context().Value(scopedRequestKey{}).(scopedRequest)
	return restricted
}

// scopeOf returns the device groups that the caller may see, or nil if the caller is not limited. Outside
// a filtered route, the scope of a limited caller is empty.
func scopeOf(r *http.Request) *scope.Scope {
	if !callerOf(r).Scope.Limited() {
		return nil
	}
	if resolved := scopedRequestOf(r).scope; resolved != nil {
		return resolved
	}
	return scope.New(nil)
}

// narrowed returns the service of the caller's tenant, restricted to the caller's scope. The argument of
// looks up a tenant's service, which must implement scope.Narrower to be available to limited users.
func narrowed[T any](r *http.Request, of func(tenant string) T) (T, error) {
	return scope.Narrow(scopeOf(r), of(callerOf(r).Tenant))
}
