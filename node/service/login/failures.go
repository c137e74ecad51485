package login

import (
	"context"
	"errors"
	"net/netip"
	"slices"

	"dormouse/codec/format"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// maxFailureSources limits the addresses in one summary.
const maxFailureSources = 5

// account names an existing user. Without a user, it stands for all unknown names, which may be mistyped passwords.
type account struct {
	Tenant string `json:"tenant"`
	User   string `json:"user,omitempty"`
}

// failures summarizes the failed logins of an account at one node.
type failures struct {
	WrongPasswords  int64        `json:"wrongPasswords,omitempty"`
	WrongCodes      int64        `json:"wrongCodes,omitempty"`
	WrongTokens     int64        `json:"wrongTokens,omitempty"`
	MissingCodes    int64        `json:"missingCodes,omitempty"` // the password was right
	RejectedSignOns int64        `json:"rejectedSignOns,omitempty"`
	WhileDisabled   int64        `json:"attemptsWhileDisabled,omitempty"` // the password was not checked
	Locks           int64        `json:"locks,omitempty"`
	NetworkLocks    int64        `json:"networkLocks,omitempty"`
	WhileLocked     int64        `json:"attemptsWhileLocked,omitempty"`
	Sources         []netip.Addr `json:"sources,omitempty"`
}

type failureSummary struct {
	account
	failures
}

// noteFailure counts the result of a login with a password, if that is a failure of the client.
func (s *Service) noteFailure(login *access.Login, source netip.Addr, err error) {
	isLocked := errors.Is(err, access.ErrThrottled)
	if login.Bearer != "" || !isLocked && !errors.Is(err, access.ErrUnauthorized) {
		return
	}
	isDisabled := s.isDisabled(login.Home, login.User) && s.group.FormatLevel() >= format.Ninth
	s.countFailure(login.Home, login.User, func(f *failures) {
		switch {
		case isLocked:
			f.WhileLocked++
		case isDisabled:
			f.WhileDisabled++
		case err == ErrCodeRequired:
			f.MissingCodes++
		case err == ErrWrongCode:
			f.WrongCodes++
		default:
			f.WrongPasswords++
		}
		f.addSource(source)
	})
}

// isDisabled reports whether a user exists, but is disabled or belongs to a suspended tenant.
func (s *Service) isDisabled(tenant, name string) bool {
	_, exists, _ := s.user(tenant, name) // what cannot be read counts as unknown
	_, err := s.welcome(tenant, name)
	return exists && err == access.ErrUnauthorized
}

func (f *failures) addSource(source netip.Addr) {
	if len(f.Sources) < maxFailureSources && !slices.Contains(f.Sources, source) {
		f.Sources = append(f.Sources, source)
	}
}

// noteWrongToken counts a token that is unknown or has been revoked. Such a token belongs to no account.
func (s *Service) noteWrongToken(source netip.Addr) {
	s.countFailure(access.Management, "", func(f *failures) {
		f.WrongTokens++
		f.addSource(source)
	})
}

// NoteRejectedSignOn counts a single sign-on that was rejected. The argument has only what was known by then.
func (s *Service) NoteRejectedSignOn(in access.ExternalSignIn) {
	u, _, _ := s.externalUser(in.Tenant, in.Identity) // what cannot be read counts as unknown
	s.countFailure(in.Tenant, u.Name, func(f *failures) {
		f.RejectedSignOns++
		f.addSource(in.Source)
	})
}

// noteNetworkLock counts a lock of the network that contains source. Such a lock applies to all tenants.
func (s *Service) noteNetworkLock(source netip.Addr) {
	s.countFailure(access.Management, "", func(f *failures) {
		f.NetworkLocks++
		f.addSource(source)
	})
}

func (s *Service) countFailure(tenant, user string, count func(*failures)) {
	_, isTenant, _ := s.tenant(tenant) // what cannot be read counts as unknown
	_, isUser, _ := s.user(tenant, user)
	of := account{Tenant: access.Management}
	if isTenant {
		of.Tenant = tenant
	}
	if isUser {
		of.User = user
	}
	s.upkeep.countFailure(of, count)
}

// reportFailures writes summaries to the node's log and to the audit log.
func (s *Service) reportFailures(ctx context.Context, list []failureSummary) {
	for _, f := range list {
		s.o.Log.Warn("logins have failed", "tenant", f.Tenant, "user", f.User, "wrongPasswords", f.WrongPasswords,
			"wrongCodes", f.WrongCodes, "wrongTokens", f.WrongTokens, "missingCodes", f.MissingCodes, "locks", f.Locks,
			"rejectedSignOns", f.RejectedSignOns, "networkLocks", f.NetworkLocks, "attemptsWhileLocked", f.WhileLocked,
			"attemptsWhileDisabled", f.WhileDisabled, "sources", f.Sources)
	}
	for chunk := range slices.Chunk(list, together) {
		err := recordFailures.Do(ctx, s, nil, chunk)
		if err != nil {
			s.o.Log.Warn("the failed logins may be missing from the audit log", "error", err)
			return
		}
	}
}

func (s *Service) recordFailures(ctx context.Context, at owner.Here, _ *access.Principal, list *[]failureSummary) error {
	return s.turn(ctx, at, nil, func(c *change) error {
		for _, f := range *list {
			activity := "login.failed"
			subject := "user/" + f.User
			if f.Locks+f.NetworkLocks+f.WhileLocked > 0 {
				activity = "login.locked"
			}
			_, isUser, _ := c.user(f.Tenant, f.User) // it may just have been deleted, even with its tenant
			if !isUser {
				subject = "login/unknown users"
			}
			_, exists, err := c.tenant(f.Tenant)
			if exists {
				err = c.NoteIn(access.FailureLog, f.Tenant, activity, subject, nil, f.failures)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}
