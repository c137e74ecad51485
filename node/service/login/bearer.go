package login

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"dormouse/node/api/access"
)

// newRefusalLimiter returns a limiter for the log lines about rejected tokens or sign-ins, which allows 30 lines at once
// and then 30 per minute. The limit is needed because anybody can cause a rejection without authenticating.
func newRefusalLimiter() *rate.Limiter {
	const perMinute = 30
	return rate.NewLimiter(rate.Every(time.Minute/perMinute), perMinute)
}

// logRefusedToken logs why a bearer token was rejected, subject to a rate limit. The reason is for the
// operator only and is not sent to the client.
func (s *Service) logRefusedToken(from netip.Addr, reason string) {
	if s.refusals.AllowN(s.o.Now(), 1) {
		reason = strings.TrimPrefix(reason, access.ErrUnauthorized.Error()+": ")
		s.o.Log.Warn("rejected an OpenID Connect token", "reason", fmt.Sprintf("%.500s", reason), "source", from.String())
	}
}

// proveForeign verifies a bearer token that an OpenID Connect provider issued, and returns the user
// that the token identifies. It rejects the token if no provider is configured, or if the user is
// unknown, is disabled or was created by single sign-on.
func (s *Service) proveForeign(ctx context.Context, token access.Secret, from netip.Addr) (access.User, error) {
	if s.o.Bearer == nil {
		if strings.Count(string(token), ".") == 2 { // the token looks like a JWT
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
	if u.IsExternal() { // no admin chose this user's name, so the same name in a token may belong to another person
		s.logRefusedToken(from, fmt.Sprintf("the token is valid, but the user %s of the tenant %s is a single sign-on user and cannot use bearer tokens", name, tenant))
		return access.User{}, access.ErrUnauthorized
	}
	return u, err
}
