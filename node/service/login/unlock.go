package login

import (
	"errors"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

// An administrator's unlock cannot delete every count of a user's failures: the keys of the counts for single addresses
// are hashes, and each node has counts in its memory. The unlock therefore stores its time, and earlier failures no longer
// count.

// unlockMark is the subject of the lock record whose field Last is the time of a user's latest unlock. It locks nobody.
func unlockMark(tenant, user string) access.Subject { return access.Name(tenant, user+"/unlocked") }

// markUnlocked stores the time of an unlock. The record expires after all counts that it cancels.
func (c *change) markUnlocked(u *access.User) {
	mark := unlockMark(u.Tenant, u.Name)
	count := access.Count{Failures: 1, Last: c.Now, Until: c.Now.Add(access.UserPolicy.Most)}
	c.Batch.Put(wire.ClassLock, mark[:], count.Append(nil))
}

// admit reads what the cluster knows of the attempt's subject, and returns an error if that is locked.
func (a *attempt) admit() error {
	mark, _, err := a.Service.shared(unlockMark(a.user.Tenant, a.user.Name))
	if err != nil {
		return err
	}
	a.shared, _, err = a.Service.shared(a.subject)
	if err != nil {
		return err
	}
	now := a.o.Now()
	isCancelled := func(c access.Count) bool {
		return c.Last.Before(mark.Last) && !mark.Last.After(now) // a clock that was ahead must not cancel future failures
	}
	if isCancelled(a.shared) {
		a.shared = access.Count{}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if isCancelled(a.limiter.Count(a.subject)) {
		a.limiter.Forget(a.subject)
	}
	return a.checkLock(a.subject, a.shared, now)
}

// addressMark is the subject of the lock record that repeats a user's latest lock at a familiar address, whose own key
// cannot be found without that address. It locks nobody.
func addressMark(tenant, user string) access.Subject { return access.Name(tenant, user+"/address") }

// lockedUntil returns when the last of a user's locks ends, or the zero time if failed logins do not block the user.
func (s *Service) lockedUntil(tenant, user string) (until time.Time, err error) {
	for _, subject := range []access.Subject{access.Name(tenant, user), codeSubject(tenant, user), addressMark(tenant, user)} {
		a := attempt{Service: s, user: &access.User{Tenant: tenant, Name: user}, subject: subject}
		err = a.admit()
		lock, isLocked := errors.AsType[*access.Throttled](err)
		if !isLocked && err != nil {
			return time.Time{}, err
		}
		if isLocked && s.o.Now().Add(lock.After).After(until) {
			until = s.o.Now().Add(lock.After)
		}
	}
	return until, nil
}
