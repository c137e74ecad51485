package login

import (
	"context"
	"fmt"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api/access"
)

// maxSwept bounds the records that one sweep removes; the next one goes on.
const maxSwept = 4096

// Sweep removes what is over: locks and tokens, and audit entries that are too old. It
// is called now and then, where the system group is led, and when this node begins to
// lead it.
func (s *Service) Sweep(ctx context.Context) error {
	at, err := s.here()
	if err != nil {
		return err
	}
	for _, sweep := range []func(*change) error{(*change).sweepLocks, (*change).sweepTokens, (*change).sweepAudit} {
		if err := s.turn(ctx, at, nil, sweep); err != nil {
			return fmt.Errorf("cannot delete expired lockouts, tokens and audit entries: %w", err)
		}
	}
	return s.bindGrants(ctx, at)
}

func (c *change) sweepLocks() error {
	left := 0
	err := c.Scan(wire.ClassLock, nil, nil, false, func(key, value []byte) (bool, error) {
		count, err := access.ParseCount(value)
		if len(key) != len(access.Subject{}) || err != nil {
			return false, fmt.Errorf("%w: %v", access.ErrRecord, err)
		}
		subject := access.Subject(key)
		if subject.Past(count, c.Now) && c.Batch.Len() < maxSwept {
			c.Batch.Delete(wire.ClassLock, key)
		} else {
			left++
		}
		return true, nil
	})
	if err == nil {
		c.mu.Lock()
		c.locks = left
		c.mu.Unlock()
	}
	return err
}

func (c *change) sweepTokens() error {
	return c.Scan(wire.ClassToken, []byte{'i'}, nil, false, func(key, value []byte) (bool, error) {
		t, err := access.ParseToken(access.TokenOfKey(key), value)
		now := c.maintenanceTime()
		if t.Session { // expired sessions count towards the tenant's limit, so keeping them could prevent logins
			now = c.Now
		}
		if err == nil && (!now.Before(t.Expires) || c.hasLostGrant(&t)) {
			c.dropToken(&t)
		}
		return c.Batch.Len() < maxSwept, err
	})
}

func (c *change) sweepAudit() error {
	oldest := access.FirstAudit(c.maintenanceTime().Add(-c.o.AuditFor))
	return c.Scan(wire.ClassTenant, nil, nil, false, func(key, _ []byte) (bool, error) {
		for log := range access.AuditLogs {
			name := log.Of(string(key))
			first, found, err := c.Edge(name, false)
			if err != nil {
				return false, err
			}
			if found && first.ID < oldest {
				c.Batch.DeleteRange(wire.ClassAudit, access.AuditOf(name), access.AuditKey(name, oldest))
			}
		}
		return true, nil
	})
}

// maintenanceTime returns the time by which records are deleted. An API token is rejected by the wall clock, but its record
// stays until this time, so that the token works again after a clock that ran ahead has been corrected.
func (c *change) maintenanceTime() time.Time {
	door, _ := c.group.Door()
	return door.Env.MaintenanceTime(c.Now)
}
