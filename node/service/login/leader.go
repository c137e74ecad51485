package login

import (
	"context"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// upgradePassword stores another hash of the same password, if the user still has the one
// that it was verified by.
func (s *Service) upgradePassword(ctx context.Context, at owner.Here, _ *access.Principal, up *upgradeShape) error {
	return s.turn(ctx, at, nil, func(c *change) error {
		u, found, err := c.user(up.Tenant, up.User)
		if err != nil || !found || string(u.Hash) != up.Before {
			return err
		}
		u.Hash = access.Secret(up.After)
		return c.putUser(&u) // the revision stays: nothing that a client sees has changed
	})
}

// lockSubject lets all nodes know of failures. Beyond MaxLocks a lock holds where it was made.
func (s *Service) lockSubject(ctx context.Context, at owner.Here, _ *access.Principal, l *lockShape) error {
	subject := l.subject()
	count, err := access.ParseCount(l.Count)
	if err != nil {
		return err
	}
	return s.turn(ctx, at, nil, func(c *change) error {
		before, found, err := c.shared(subject)
		if err != nil {
			return err
		}
		if !found && !c.roomForLock() {
			return nil
		}
		if subject.Past(before, c.Now) {
			before = access.Count{}
		}
		if count = count.Merge(before); count != before {
			c.Batch.Put(wire.ClassLock, subject[:], count.Append(nil))
		}
		return nil
	})
}

func (c *change) roomForLock() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.locks >= MaxLocks {
		return false
	}
	c.locks++
	return true
}

// unlockSubject lets them forget.
func (s *Service) unlockSubject(ctx context.Context, at owner.Here, _ *access.Principal, l *lockShape) error {
	return s.unlock(ctx, at, l.subject())
}

func (s *Service) unlock(ctx context.Context, at owner.Here, subject access.Subject) error {
	return s.turn(ctx, at, nil, func(c *change) error {
		if _, found, err := c.shared(subject); err != nil || !found {
			return err
		}
		c.Batch.Delete(wire.ClassLock, subject[:])
		return nil
	})
}
