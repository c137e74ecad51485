package login

import (
	"time"
	"unicode/utf8"

	"dormouse/internal/util/jsonobject"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// The limits of a Policy.
const (
	maxMinLength    = 64
	shortestSession = 10 * time.Second
	longestSession  = 7 * 24 * time.Hour
)

// Policy is the login policy of a tenant. The zero value is the default, which adds no restriction.
type Policy struct {
	RequireSecondFactor bool                `json:"requireSecondFactor"`
	MinPasswordLength   int                 `json:"minPasswordLength"`
	SessionIdleTime     jsonobject.Duration `json:"sessionIdleTime"`
	SessionMaxAge       jsonobject.Duration `json:"sessionMaxAge"`
}

// Check returns an error for the user if a field is out of range.
func (p Policy) Check() error {
	if p.MinPasswordLength != 0 && (p.MinPasswordLength < access.MinPassword || p.MinPasswordLength > maxMinLength) {
		return api.RefuseField(api.ErrUnprocessable, "minPasswordLength", "it must be from %d to %d, or 0 for the default.",
			access.MinPassword, maxMinLength)
	}
	err := checkSessionLimit("sessionIdleTime", time.Duration(p.SessionIdleTime))
	if err != nil {
		return err
	}
	return checkSessionLimit("sessionMaxAge", time.Duration(p.SessionMaxAge))
}

func checkSessionLimit(field string, limit time.Duration) error {
	if limit != 0 && (limit < shortestSession || limit > longestSession) {
		return api.RefuseField(api.ErrUnprocessable, field, "it must be from 10s to 7d, or 0s for the default.")
	}
	return nil
}

// CheckPassword returns an error for the user if the policy forbids a new password.
func (p Policy) CheckPassword(password string) error {
	if utf8.RuneCountInString(password) < p.MinPasswordLength {
		return api.Refuse(api.ErrUnprocessable, "The tenant's login policy requires a password of at least %d characters.", p.MinPasswordLength)
	}
	return nil
}

// Limit returns a session with the expiry that it gets if it is used at the given time.
func (p Policy) Limit(session access.Token, used time.Time) access.Token {
	latest := timing.Max(session.LatestExpiry, session.Expires)
	session.Expires = latest
	if p.SessionMaxAge != 0 {
		session.Expires = timing.Min(session.Expires, session.Created.Add(time.Duration(p.SessionMaxAge)))
	}
	if p.SessionIdleTime != 0 {
		session.Expires = timing.Min(session.Expires, used.Add(time.Duration(p.SessionIdleTime)))
	}
	if session.Expires.Before(latest) {
		session.LatestExpiry = latest
	}
	return session
}

// IsWorthExtending reports whether a use of a session moves its expiry far enough to justify a write.
func (p Policy) IsWorthExtending(session access.Token, used time.Time) bool {
	return p.Limit(session, used).Expires.Sub(session.Expires) > time.Duration(p.SessionIdleTime)/20
}
