package login

import (
	"cmp"
	"slices"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// A session is a token that a browser holds. Sessions have their own limit, separate from that of API
// tokens. When a user reaches the limit, the oldest session is ended, because a person who signs in
// cannot be expected to sign out elsewhere first.

// MaxSessions is the maximum number of browser sessions per user.
const MaxSessions = 16

// roomAmong enforces a user's limits on sessions and API tokens before the new token t is stored. If t is a
// browser session, it deletes the user's oldest sessions to make room, and returns how many it deleted. If t
// is an API token, it returns an error if the user already has MaxTokens tokens.
func (c *change) roomAmong(t *access.Token) (dropped int, err error) {
	list, err := c.tokens(t.Tenant, t.User)
	if err != nil {
		return 0, err
	}
	list = slices.DeleteFunc(list, func(other access.Token) bool { return other.Session != t.Session })
	if !t.Session {
		if len(list) >= MaxTokens {
			return 0, api.Refuse(api.ErrLimit, "The user has reached the limit of %d tokens. Revoke a token first.", len(list))
		}
		return 0, nil
	}
	slices.SortFunc(list, func(a, b access.Token) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.ID, b.ID)) })
	for ; len(list) >= MaxSessions; list = list[1:] {
		c.dropToken(&list[0])
		dropped++
	}
	return dropped, nil
}

// endSessions ends a user's browser sessions. The argument but is the ID of the session in which the user has made
// the change, which stays valid.
func (c *change) endSessions(u *access.User, but access.TokenID) error {
	list, err := c.tokens(u.Tenant, u.Name)
	for i := range list {
		if list[i].Session && list[i].ID != but {
			c.dropToken(&list[i])
		}
	}
	return err
}

// logOf returns the part of the audit log for the beginning and the end of a token.
func logOf(t *access.Token) access.AuditLog {
	if t.Session {
		return access.SessionLog
	}
	return access.ChangeLog
}
