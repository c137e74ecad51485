package access

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"time"

	"dormouse/actors/access"
)

// maxRefusalsLogged bounds the log lines about refused tokens in a minute: anybody can send one.
const maxRefusalsLogged = 30

// refusalLog counts the log lines of the current minute.
type refusalLog struct {
	mu    sync.Mutex
	since time.Time
	lines int
}

// allow counts a line, and says whether it may be written.
func (l *refusalLog) allow(now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.since).Abs() >= time.Minute {
		l.since, l.lines = now, 0
	}
	l.lines++
	return l.lines <= maxRefusalsLogged
}

// logRefusedToken tells the operator what the client is not told.
func (s *Service) logRefusedToken(from netip.Addr, reason string) {
	if s.refusals.allow(s.o.Now()) {
		reason = strings.TrimPrefix(reason, access.ErrUnauthorized.Error()+": ")
		s.o.Log.Warn("an OpenID Connect token is refused", "reason", fmt.Sprintf("%.500s", reason), "source", from.String())
	}
}

// proveForeign finds the user of a bearer token that this server did not make.
func (s *Service) proveForeign(ctx context.Context, token access.Secret, from netip.Addr) (access.User, error) {
	if s.o.Bearer == nil {
		if strings.Count(string(token), ".") == 2 { // a JWT
			s.logRefusedToken(from, "--oidc-issuer is not set")
		}
		return access.User{}, access.ErrUnauthorized
	}
	tenant, name, err := s.o.Bearer.Verify(ctx, token, s.o.Now())
	if err != nil {
		s.logRefusedToken(from, err.Error())
		return access.User{}, err
	}
	u, err := s.welcome(tenant, name)
	if err == access.ErrUnauthorized {
		s.logRefusedToken(from, fmt.Sprintf("the token is valid, but there is no enabled user %s in an active tenant %s", name, tenant))
	}
	if u.IsExternal() { // its name was not given by an admin, so it may be another person's claim
		s.logRefusedToken(from, fmt.Sprintf("the token is valid, but the user %s of the tenant %s belongs to single sign-on", name, tenant))
		return access.User{}, access.ErrUnauthorized
	}
	return u, err
}
