package credentials

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// maxFaults limits how many unreadable claims one sweep reports. It passes over all of them.
const maxFaults = 10

// Sweep settles the claims of a shard that a crash left: reservations that have
// run out, and those of endpoints that lost their credentials. It reads every
// claim of the shard, and its endpoint's credentials.
func (s *Store) Sweep(ctx context.Context, at owner.Here) error {
	var faults []error
	now := s.door.Env.MaintenanceTime(time.Now())
	err := owner.Sweep(ctx, s.door.Env.State, at.Shard(), wire.ClassClaim, func(claims []owner.ScannedRecord) error {
		for _, r := range claims {
			identity, isLeft, err := s.left(r.Value, now)
			if err != nil && len(faults) < maxFaults {
				faults = append(faults, fmt.Errorf("cannot read the reservation of identity %x: %w", r.Key, err))
			}
			if !isLeft {
				continue
			}
			if err := s.decide(ctx, at, identity, aboutHolder, keyring.Sweep); err != nil {
				return fmt.Errorf("cannot clean up the reservation of an identity: %w", err)
			}
		}
		return nil
	})
	return errors.Join(append(faults, err)...)
}

// left returns the identity of a stored claim, and reports whether a sweep would change the claim now.
func (s *Store) left(record []byte, now time.Time) (identity string, isLeft bool, err error) {
	c, err := keyring.ParseClaim(record)
	if err != nil {
		return "", false, err
	}
	has, err := s.has(c)
	_, changed := keyring.Sweep(now, c, has)
	return c.Identity, changed && err == nil, err
}
