package credentials

import (
	"context"
	secret "crypto/rand"
	"errors"
	"math/rand/v2"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/util/msgcode"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// patience is how long a registration waits for another change of the same names to
// end: who comes second is told what the first one has, not to try again.
const patience = 2 * time.Second

// The pause between two tries begins with firstPause and doubles up to lastPause.
const (
	firstPause = 5 * time.Millisecond
	lastPause  = 200 * time.Millisecond
)

// generatedKey is the length of a key that is made here, in bytes: what AES-128 takes.
const generatedKey = 16

// NewKey makes a key that nobody can guess.
func NewKey() []byte {
	key := make([]byte, generatedKey)
	secret.Read(key) // never fails (crypto/rand)
	return key
}

// Announce makes a device the tenant's, with all that its operator says of it: its credentials and its bootstrap account
// too. It sets the event's Tenant, Until and Reply itself. A name or an identity that somebody has is
// api.ErrConflict, whose sentence begins with the field.
func (s *Store) Announce(ctx context.Context, at owner.Here, a endpoint.Announce) error {
	a.Tenant = s.tenant
	d := &a.Device
	if d.Mode == provision.PSKGenerated && d.PSKKey.IsZero() {
		d.PSKKey = provision.NewKey(NewKey())
	}
	identities := endpoint.Identities(d)
	err := patiently(ctx, func(again bool) error {
		if err := s.decidedAlready(d, identities, a.Serial, a.Before, again); err != nil {
			return err
		}
		leave, err := s.enter(d.Endpoint)
		if err != nil {
			return err
		}
		defer leave()
		return s.give(ctx, at, d.Endpoint, identities, func(until time.Time, reply func([]string, error)) endpoint.Event {
			attempt := a
			attempt.Until = until
			attempt.Reply = reply
			return &attempt
		})
	})
	return translateDevice(d, err)
}

// IsTaken reports whether a device has a configuration already, whether another tenant has credentials for its name,
// or whether another endpoint has one of its identities.
func (s *Store) IsTaken(d *provision.Device) (bool, error) {
	id := s.env.Key.Endpoint(d.Endpoint)
	_, isConfigured, err := s.provisionOf(s.state, id)
	if err != nil || isConfigured {
		return isConfigured, err
	}
	held, found, err := s.recordOf(s.state, id)
	if err != nil {
		return false, err
	}
	return found && held.Tenant != s.tenant || s.findTakenIdentity(d, endpoint.Identities(d)) != nil, nil
}

// decidedAlready finds in what is committed that a registration must be refused, so that
// many who come too late do not queue for that. Claims lie at other nodes as a rule, and
// are looked at where they were in the way before.
func (s *Store) decidedAlready(d *provision.Device, identities []string, serial, before uint64, again bool) error {
	said, found, err := s.provisionOf(s.env.State, s.env.Key.Endpoint(d.Endpoint))
	switch {
	case err != nil:
		return err
	case found && before == 0 && said.Serial != serial:
		return endpoint.ErrAnnounced
	case !again:
		return nil
	}
	return s.findTakenIdentity(d, identities)
}

// findTakenIdentity returns an error if another endpoint has one of a device's identities.
func (s *Store) findTakenIdentity(d *provision.Device, identities []string) error {
	for _, identity := range identities {
		c, err := s.claim(s.env.Key.Identity([]byte(identity)))
		if err != nil || !c.Confirmed() || c.IsZero() || c.Endpoint == d.Endpoint {
			continue // whoever reserves sees to it
		}
		if has, err := s.has(c); err == nil && has {
			return &identityFault{identity, keyring.ErrTaken}
		}
	}
	return nil
}

// patiently tries again as long as somebody is in the way who soon will not be. The
// pauses differ, so that those who met do not meet again.
func patiently(ctx context.Context, try func(again bool) error) error {
	end := time.Now().Add(patience)
	for pause := firstPause; ; pause = min(2*pause, lastPause) {
		err := try(pause > firstPause)
		inTheWay := errors.Is(err, keyring.ErrReserved) || errors.Is(err, keyring.ErrPending) || errors.Is(err, errEntered)
		if !inTheWay || time.Now().After(end) {
			return err
		}
		if !timing.Sleep(ctx, pause/2+rand.N(pause)) {
			return err
		}
	}
}

// Release gives the name of an endpoint back (endpoint.Release).
func (s *Store) Release(ctx context.Context, at owner.Here, name string) error {
	return s.drop(ctx, at, name, func(reply func([]string, error)) endpoint.Event { return &endpoint.Release{Reply: reply} })
}

// Delete removes the device with all that there is of it (endpoint.Remove).
func (s *Store) Delete(ctx context.Context, at owner.Here, name string) error {
	return s.drop(ctx, at, name, func(reply func([]string, error)) endpoint.Event { return &endpoint.Remove{Reply: reply} })
}

// ReleaseOwn is Release, unless another tenant has taken the name meanwhile.
func (s *Store) ReleaseOwn(ctx context.Context, at owner.Here, name string) error {
	return s.drop(ctx, at, name, func(reply func([]string, error)) endpoint.Event {
		return &endpoint.ForTenant{Tenant: s.tenant, Event: &endpoint.Release{Reply: reply}}
	})
}

// DeleteOwn is likewise Delete, with more writes in its batch (endpoint.Remove.Also).
func (s *Store) DeleteOwn(ctx context.Context, at owner.Here, name string, also func(time.Time, *history.Recorder, *wire.Batch) error) error {
	return s.drop(ctx, at, name, func(reply func([]string, error)) endpoint.Event {
		return &endpoint.ForTenant{Tenant: s.tenant, Event: &endpoint.Remove{Reply: reply, Also: also}}
	})
}

// drop takes a step that leaves the endpoint without its identities.
func (s *Store) drop(ctx context.Context, at owner.Here, name string, event func(reply func(before []string, err error)) endpoint.Event) error {
	replied := make(chan answer, 1)
	a, open := s.ask(ctx, at, name, event(func(before []string, err error) { replied <- answer{before, err} }), replied)
	if open {
		return lost(a.err)
	}
	if a.err == nil {
		s.free(ctx, name, a.before)
	}
	return a.err
}

// translateDevice turns the errors of a registration into those of the API.
func translateDevice(d *provision.Device, err error) error {
	if err == nil {
		return nil
	}
	reject := func(reason string) any {
		if of, ok := errors.AsType[*identityFault](err); ok {
			return rejectIdentity(d, of.identity, reason)
		}
		return platform.Messagef("%s %s.", platform.Field("endpointId"), reason)
	}
	t := translator{
		{keyring.ErrTaken, api.ErrConflict, reject("belongs to another endpoint")},
		{keyring.ErrReserved, api.ErrBusy, reject("is currently being assigned to another endpoint. Try again")},
		{keyring.ErrPending, api.ErrBusy, reject("is currently being changed. Try again")},
		{endpoint.ErrSupersededKey, api.ErrConflict, reinstatement.reject(d.Endpoint)},
		{endpoint.ErrKeptBootstrapKey, api.ErrConflict, keptBootstrapKey.reject(d.Endpoint)},
		{endpoint.ErrTenant, api.ErrConflict, msgcode.RejectValue("endpointId", d.Endpoint, "is already registered")},
		{endpoint.ErrAnnounced, api.ErrConflict, msgcode.RejectValue("endpointId", d.Endpoint, "is already registered")},
		{endpoint.ErrCredentials, api.ErrConflict, msgcode.RejectValue("endpointId", d.Endpoint, "cannot be registered, because another endpoint name has the same hash")},
		{endpoint.ErrQuota, api.ErrLimit, "The tenant has reached its limit of devices."},
	}
	return t.translate(err)
}

// rejectIdentity tells people why an identity cannot be used. The hash of a raw key would tell them nothing.
func rejectIdentity(d *provision.Device, identity, reason string) any {
	switch identity {
	case provision.KeyIdentity(d.RawPublicKey):
		return platform.Messagef("%s %s.", platform.Field("rawPublicKey"), reason)
	case d.BootstrapKey():
		return platform.Messagef("%s %s.", platform.Field("bootstrapRawPublicKey"), reason)
	}
	return msgcode.RejectValue(memberOf(d, identity), identity, "%s", reason)
}

// memberOf is the member that has an identity.
func memberOf(d *provision.Device, identity string) string {
	switch {
	case d.Mode == provision.PSKGenerated && identity == d.Endpoint:
		return "endpointId"
	case identity == d.Identity():
		return "lwm2mPskId"
	}
	return "bootstrapPskId"
}
