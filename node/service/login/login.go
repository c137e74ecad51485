package login

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// Login says who makes a request. access.ErrUnauthorized says that nobody does,
// *access.Throttled that it was not looked at, access.ErrForbidden that he may not act
// in that tenant. What the user may do is read anew each time.
func (s *Service) Login(ctx context.Context, r access.Request) (access.Principal, error) {
	if _, known, err := s.tenant(access.Management); err != nil || !known {
		return access.Principal{}, orNobody(err)
	}
	login, err := access.ParseAuthorization(r.Authorization)
	if err != nil {
		if len(r.Authorization) > access.MaxBearerAuthorization {
			s.logRefusedToken(r.Source, fmt.Sprintf("the Authorization header has %d bytes, and the limit is %d", len(r.Authorization), access.MaxBearerAuthorization))
		}
		return access.Principal{}, err
	}
	err = s.awaitCurrentFor(ctx, r.Purpose)
	if err != nil {
		return access.Principal{}, err
	}
	u, t, err := s.prove(ctx, &login, r.Source)
	if err == nil {
		err = s.completeLogin(ctx, &r, &login, &u, &t)
	}
	s.noteFailure(&login, r.Source, err)
	if err != nil {
		return access.Principal{}, err
	}
	tenant, err := s.actedIn(r.Tenant, login.Tenant, u.Tenant)
	if err != nil {
		return access.Principal{}, err
	}
	p, err := access.Act(&u, tenant, t.Scope)
	if err != nil {
		return access.Principal{}, err
	}
	if _, found, err := s.tenant(tenant); err != nil || !found {
		return access.Principal{}, orNotFound(err, "tenant", tenant)
	}
	p.Source, p.Token = r.Source, t.ID
	if t.Session {
		p.Token, p.Session = 0, t.ID
	}
	return p, nil
}

// orNobody is the answer of a node that has no users yet: it is no guess to come too soon.
func orNobody(err error) error {
	if err != nil {
		return err
	}
	return api.Refuse(api.ErrBusy, "The node has not loaded the user accounts yet. Try again.")
}

func orNotFound(err error, what, name string) error {
	if err != nil {
		return err
	}
	return notFound(what, name)
}

// actedIn is the tenant that a request names, at one place or at two alike.
func (s *Service) actedIn(header, login, home string) (string, error) {
	if header == "" {
		if login == "" {
			return home, nil
		}
		return login, nil
	}
	id, err := access.ParseTenantID(header)
	if err == nil && login != "" && login != home && login != id {
		err = platform.Messagef("the tenant header and the login specify different tenants").OfKind(access.ErrInvalid)
	}
	return id, system.Refusal(err)
}

// errStale is the ErrUnauthorized of a secret that was right once: it is no guess.
var errStale = fmt.Errorf("%w any more", access.ErrUnauthorized)

// prove finds the user, who exists and is welcome, with what he may at most, and the
// token, which has no more than that scope where there is none. ErrUnauthorized is bare.
func (s *Service) prove(ctx context.Context, l *access.Login, from netip.Addr) (u access.User, t access.Token, err error) {
	presented, ours := access.ParsePresented(l.Bearer)
	tenant, name := l.Home, l.User
	if l.Bearer != "" {
		tenant, name = "", presented.ID.String() // which is no name of a user: he has a tenant
	}
	pair := s.known.From(tenant, name, from)
	source := access.Source(from)
	// Whoever was let in from there before is not locked out with his neighbours.
	if !s.remembers(s.known, pair) {
		if _, err := s.open(source); err != nil {
			return u, t, err
		}
	}
	t.Scope = access.AllPermissions
	switch {
	case l.Bearer == "":
		u, err = s.proveUser(ctx, l, from)
	case ours:
		u, t, err = s.proveToken(presented)
	default:
		u, err = s.proveForeign(ctx, l.Bearer, from)
	}
	switch {
	case err == nil:
		s.remember(s.known, pair)
	case errors.Is(err, access.ErrUnauthorized):
		if err != errStale {
			s.failed(ctx, from)
		}
		if err != errStale && l.Bearer != "" {
			s.noteWrongToken(from)
		}
		err = access.ErrUnauthorized
	}
	return u, t, err
}

func (s *Service) proveToken(p access.Presented) (access.User, access.Token, error) {
	t, found, err := s.token(p.ID)
	switch {
	case err != nil:
		return access.User{}, t, err
	case !found || !t.Is(p):
		return access.User{}, t, access.ErrUnauthorized
	case !t.Opens(p, s.o.Now()):
		return access.User{}, t, errStale
	}
	u, err := s.welcome(t.Tenant, t.User)
	if err == nil {
		err = s.CheckGrants(&u)
	}
	if err == access.ErrUnauthorized {
		err = errStale
	}
	return u, t, err
}

func (s *Service) remembers(v *access.Verified, p access.Proof) bool {
	now := s.o.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	return v.Has(p, now)
}

func (s *Service) remember(v *access.Verified, p access.Proof) {
	now := s.o.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	v.Add(p, now)
}

// welcome is a user who is enabled, of a tenant that is active.
func (s *Service) welcome(tenant, name string) (access.User, error) {
	u, found, err := s.user(tenant, name)
	if err != nil {
		return access.User{}, err
	}
	t, known, err := s.tenant(tenant)
	if err != nil {
		return access.User{}, err
	}
	if !found || !u.Enabled || !known || t.Status != access.Active {
		return access.User{}, access.ErrUnauthorized
	}
	return u, nil
}

// LoginByToken is Login for an API token that the node itself has stored. It acts in its user's own
// tenant. A failure counts towards no lock, as it comes from no address.
func (s *Service) LoginByToken(secret access.Secret) (access.Principal, error) {
	presented, ours := access.ParsePresented(secret)
	if !ours {
		return access.Principal{}, access.ErrUnauthorized
	}
	err := s.AwaitCurrent(context.Background())
	if err != nil {
		return access.Principal{}, err
	}
	u, t, err := s.proveToken(presented)
	if err != nil {
		return access.Principal{}, err
	}
	if t.Session {
		return access.Principal{}, access.ErrUnauthorized
	}
	p, err := access.Act(&u, u.Tenant, t.Scope)
	p.Token = t.ID
	return p, err
}
