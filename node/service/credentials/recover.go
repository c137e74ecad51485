package credentials

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// Recover reserves the identities of a device from a backup, and sends it the event. It sets the event's Tenant, NewKey,
// Until and Reply itself.
func (s *Store) Recover(ctx context.Context, at owner.Here, ev endpoint.Recover) error {
	ev.Tenant = s.tenant
	ev.NewKey = NewKey
	name := ev.Device.Name()
	err := patiently(ctx, func(bool) error {
		leave, err := s.enter(name)
		if err != nil {
			return err
		}
		defer leave()
		return s.give(ctx, at, name, ev.Device.Identities(), func(until time.Time, reply func([]string, error)) endpoint.Event {
			attempt := ev
			attempt.Until = until
			attempt.Reply = reply
			return &attempt
		})
	})
	if errors.Is(err, endpoint.ErrUnverifiedKey) {
		return api.Refuse(api.ErrConflict, "Its key has become unverified during the request. Repeat the recovery.")
	}
	return translateDevice(&provision.Device{Endpoint: name}, err)
}

// IsIdentityTaken reports whether another endpoint has one of the identities of a device from a backup.
func (s *Store) IsIdentityTaken(d *endpoint.Returning) bool {
	return s.findTakenIdentity(&provision.Device{Endpoint: d.Name()}, d.Identities()) != nil
}
