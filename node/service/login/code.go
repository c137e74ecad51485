package login

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// spendWithin is longer than an election. After it, the system group counts as having no majority.
	spendWithin = 4 * time.Second
	// rescueTime is how long a node accepts a code that it has checked by itself, for the same run of a command.
	rescueTime = 10 * time.Minute
)

// codeSubject counts a user's wrong codes. The right password resets the count of the user's name, but must not reset this one.
func codeSubject(tenant, user string) access.Subject { return access.Name(tenant, user+"/code") }

// completeLogin applies the second factor and the tenant's policy to a user whose password or token is right.
func (s *Service) completeLogin(ctx context.Context, r *access.Request, login *access.Login, u *access.User, t *access.Token) error {
	hasPassword := login.Bearer == ""
	if !hasPassword && !t.Session {
		return nil
	}
	policy, err := s.LoginPolicy(u.Tenant)
	if err != nil {
		return err
	}
	f, err := s.factor(u.Tenant, u.Name)
	switch {
	case err != nil:
		return err
	case hasPassword && f.IsEnrolled():
		return s.proveCode(ctx, r, u, f)
	case policy.RequireSecondFactor && !f.IsEnrolled() && !u.IsExternal() && r.Purpose != access.ForEnrolment:
		return s.admitToRescue(ctx, r, u)
	case t.Session && r.Purpose != access.ForRefresh && policy.IsWorthExtending(*t, s.o.Now()):
		s.upkeep.noteUse(t.ID)
	}
	return nil
}

// admitToRescue returns ErrMustEnrol, unless the request serves to recover a cluster in which nobody can enrol.
func (s *Service) admitToRescue(ctx context.Context, r *access.Request, u *access.User) error {
	if r.Purpose != access.ForRescue {
		return ErrMustEnrol
	}
	proof := s.rescues.Proof(u, "", r.Source)
	if s.remembers(s.rescues, proof) { // the system group is recovered before the other shards
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, spendWithin)
	defer cancel()
	err := extendSessions.Do(ctx, s, nil, nil) // without sessions, this only finds the leader
	if !lacksLeader(err) {
		return ErrMustEnrol
	}
	s.remember(s.rescues, proof)
	return nil
}

// proveCode checks the code of a request, and counts it like a password if it is wrong.
func (s *Service) proveCode(ctx context.Context, r *access.Request, u *access.User, f Factor) error {
	if r.Code == "" {
		return ErrCodeRequired
	}
	if r.Purpose == access.ForRescue && r.Run != "" && s.remembers(s.rescues, s.rescueOf(r, u)) {
		return nil
	}
	a := &attempt{Service: s, user: u, subject: codeSubject(u.Tenant, u.Name)}
	err := a.admit()
	if err != nil {
		return err
	}
	s.mu.Lock()
	err = a.begin()
	s.mu.Unlock()
	if err != nil {
		return err
	}
	isValid, err := s.useCode(ctx, r, u, f)
	a.end(ctx, isValid, err)
	if err == nil && !isValid {
		s.failed(ctx, r.Source)
		return ErrWrongCode
	}
	if isValid {
		s.upkeep.forgetMissingCode(account{u.Tenant, u.Name})
	}
	return err
}

func (s *Service) rescueOf(r *access.Request, u *access.User) access.Proof {
	return s.rescues.Proof(u, r.Code+"\x00"+access.Secret(r.Run), r.Source)
}

// codeUse is the argument of spendCode.
type codeUse struct {
	Tenant   string     `json:"tenant"`
	User     string     `json:"user"`
	Enrolled int64      `json:"enrolled"` // identifies the factor against which the code was checked
	Source   netip.Addr `json:"source,omitzero"`
	FactorUse
}

// useCode checks a code against this node's replica, and then has the leader use it up for the whole cluster.
func (s *Service) useCode(ctx context.Context, r *access.Request, u *access.User, f Factor) (isValid bool, err error) {
	secret, err := s.openSecret(factorKey(u.Tenant, u.Name), &f)
	if err != nil {
		return false, err
	}
	use := codeUse{Tenant: u.Tenant, User: u.Name, Enrolled: f.Enrolled.UnixMilli(), FactorUse: Identify(secret, string(r.Code), s.o.Now())}
	isValid = f.Spend(use.FactorUse)
	if !isValid || s.upkeep.hasCode(use) {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, spendWithin)
	defer cancel()
	audited := use
	audited.Source = r.Source
	isValid, err = spendCode.Call(ctx, s, nil, audited)
	if r.Purpose != access.ForRescue || !lacksLeader(err) {
		return isValid, err
	}
	isValid = s.upkeep.addCode(use)
	if isValid {
		s.remember(s.rescues, s.rescueOf(r, u))
		s.o.Log.Warn("accepted a second factor without a majority, only to diagnose or recover the cluster", "user", u.Tenant+"/"+u.Name)
	}
	return isValid, nil
}

func lacksLeader(err error) bool {
	return errors.Is(err, api.ErrBusy) || errors.Is(err, api.ErrUnknown) || errors.Is(err, context.DeadlineExceeded)
}

func (s *Service) spendCode(ctx context.Context, at owner.Here, _ *access.Principal, use *codeUse) (isValid bool, err error) {
	err = s.turn(ctx, at, &access.Principal{Tenant: use.Tenant, Home: use.Tenant, User: use.User, Source: use.Source}, func(c *change) error {
		f, err := c.factor(use.Tenant, use.User)
		if err != nil || f.Enrolled.UnixMilli() != use.Enrolled {
			return err
		}
		isValid = f.Spend(use.FactorUse)
		if !isValid {
			return nil
		}
		c.putRecord(factorKey(use.Tenant, use.User), f)
		if use.Recovery == "" {
			return nil
		}
		return c.Note(use.Tenant, "user.recoveryCodeUsed", "user/"+use.User, nil, nil)
	})
	return isValid && err == nil, err
}
