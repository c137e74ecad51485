package admin

import (
	"errors"
	"net/http"
	"net/netip"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// Headers of a login: who acts for another tenant than his own may name it, and a client
// that asks for a login window of its own wants no challenge that a browser answers.
const (
	tenantHeader = "X-Dormouse-Tenant"
	xbasicHeader = "UseXBasic"
)

// callerOf is who makes the request; nil where the resource is open to strangers.
func callerOf(r *http.Request) *access.Principal { return api.Caller(r.Context()) }

// login lets in who may do what the method needs, and returns the request with him.
func (s *site) login(r *http.Request, m *route) (*http.Request, error) {
	if callerOf(r) != nil { // by way of the pages, which have let him in
		return s.authorize(r, m)
	}
	if m != nil && m.serve.open {
		return r, nil
	}
	if s.Access == nil {
		return r, access.ErrUnauthorized
	}
	authorization, err := authorizationOf(r)
	if err != nil {
		return r, err
	}
	request := access.Request{
		Authorization: authorization, Tenant: r.Header.Get(tenantHeader), Source: s.source(r),
		Code: access.Secret(r.Header.Get(login.CodeHeader)), Run: r.Header.Get(login.RunHeader),
	}
	if m != nil {
		request.Purpose = m.purpose
	}
	p, err := s.Access.Login(r.Context(), request)
	if err != nil {
		return r, err
	}
	if err := s.Access.Admit(&p); err != nil {
		return r, err
	}
	return s.authorize(r.WithContext(api.As(r.Context(), &p)), m)
}

// source is where a request comes from: what the proxy says, if there is one alone that can
// reach the listener. Before the last address in its header anybody may have written.
func (s *site) source(r *http.Request) netip.Addr {
	if s.Proxied {
		all := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
		if addr, err := netip.ParseAddr(strings.TrimSpace(all[len(all)-1])); err == nil {
			return addr.Unmap()
		}
	}
	peer, _ := netip.ParseAddrPort(r.RemoteAddr)
	return peer.Addr().Unmap()
}

// challenge tells a client that is not logged in how to.
func challenge(w http.ResponseWriter, r *http.Request, err error) {
	if !errors.Is(err, access.ErrUnauthorized) {
		return
	}
	askForCode(w, err)
	scheme := "Basic"
	if r.Header.Get(xbasicHeader) == "true" {
		scheme = "XBasic"
	}
	w.Header().Set("WWW-Authenticate", scheme+` realm="dormouse", charset="UTF-8"`)
}

// in is the backend as the tenant sees it in which the caller acts. For a caller who is
// limited to device groups, it shows only the caller's scope.
func (s *site) in(r *http.Request) api.Backend {
	if callerOf(r).Scope.Limited() {
		return scopedRequestOf(r).backend
	}
	return s.Backend(callerOf(r).Tenant)
}
