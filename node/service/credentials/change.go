package credentials

import (
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// addArgs are credentials that an endpoint is to have.
type addArgs struct {
	Credentials platform.NewCredentials `json:"credentials"`
	Replace     bool                    `json:"replace,omitempty"`
	keyring.Consent
}

func (a addArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.Of(env.Key.Endpoint(a.Credentials.Endpoint))
}

type addedResult struct {
	Credentials platform.Credentials `json:"credentials"`
	Created     bool                 `json:"created,omitempty"`
}

type removeArgs struct {
	Endpoint string `json:"endpoint"`
}

func (a removeArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.Of(env.Key.Endpoint(a.Endpoint))
}

// Those that an endpoint has already are no change.
var (
	addCredentials    = owner.New("addCredentials", owner.Again, (*Store).add)
	rotateCredentials = owner.New("rotateCredentials", owner.Again, (*Store).rotate)
	removeCredentials = owner.NewVoid("removeCredentials", owner.Gone, (*Store).remove)
)

// Add implements api.Credentials. Where it fails between its steps, what it
// reserved is released if nothing can give the endpoint the identity any more;
// else the reservation runs out.
func (s *Store) Add(ctx context.Context, n platform.NewCredentials, replace bool, consent ...string) (platform.Credentials, bool, error) {
	added, err := addCredentials.Call(ctx, s, addArgs{n, replace, ConsentOf(consent)})
	return added.Credentials, added.Created, AskForConsent(err)
}

func (s *Store) add(ctx context.Context, at owner.Here, a *addArgs) (added addedResult, err error) {
	n := a.Credentials
	leave, err := s.enter(n.Endpoint)
	if err != nil {
		return added, err
	}
	defer leave()
	before, found, err := s.record(n.Endpoint)
	if err != nil {
		return added, err
	}
	if found {
		same, err := s.same(&before, n)
		switch {
		case err != nil, same && (!a.Replace || before.Former == nil):
			return addedResult{show(&before), false}, err
		case !a.Replace:
			return added, translate(n, endpoint.ErrCredentials)
		}
	} else if s.env.Full() {
		return added, api.ErrFull
	}
	if err := s.set(ctx, at, n, a.Replace, false, a.Consent); err != nil {
		return added, translate(n, err)
	}
	added.Created = !found
	stored, err := s.Get(ctx, n.Endpoint)
	added.Credentials = stored.Credentials
	return added, err
}

// Rotate implements api.Credentials.
func (s *Store) Rotate(ctx context.Context, n platform.NewCredentials, consent ...string) (platform.Credentials, error) {
	added, err := rotateCredentials.Call(ctx, s, addArgs{Credentials: n, Consent: ConsentOf(consent)})
	return added.Credentials, AskForConsent(err)
}

func (s *Store) rotate(ctx context.Context, at owner.Here, a *addArgs) (added addedResult, err error) {
	n := a.Credentials
	leave, err := s.enter(n.Endpoint)
	if err != nil {
		return added, err
	}
	defer leave()
	if _, found, err := s.record(n.Endpoint); err != nil || !found {
		return added, errors.Join(err, none(n.Endpoint))
	}
	if err := s.set(ctx, at, n, false, true, a.Consent); err != nil {
		return added, translate(n, err)
	}
	stored, err := s.Get(ctx, n.Endpoint)
	added.Credentials = stored.Credentials
	return added, err
}

// set gives an endpoint credentials; beside lets those that it has hold as well, until
// the new ones are first used.
func (s *Store) set(ctx context.Context, at owner.Here, n platform.NewCredentials, replace, beside bool, consent keyring.Consent) error {
	return s.give(ctx, at, n.Endpoint, []string{n.Identity}, func(until time.Time, reply func([]string, error)) endpoint.Event {
		return &endpoint.SetCredentials{
			Endpoint: n.Endpoint, Tenant: s.tenant, Identity: n.Identity, Key: n.Key, Replace: replace, Beside: beside,
			Consent: consent, Until: until, Reply: reply,
		}
	})
}

// same says that the endpoint has these very credentials, and the claim to them.
func (s *Store) same(c *endpoint.Credentials, n platform.NewCredentials) (bool, error) {
	if c.Identity != n.Identity {
		return false, nil
	}
	held, err := s.claim(s.env.Key.Identity([]byte(n.Identity)))
	if err != nil || held.Identity != n.Identity || held.Endpoint != n.Endpoint {
		return false, err
	}
	return c.HasKey(s.env.Seal, wire.EndpointKey(s.env.Key.Endpoint(c.Endpoint)), n.Key), nil
}

// Remove implements api.Credentials.
func (s *Store) Remove(ctx context.Context, name string) error {
	return removeCredentials.Do(ctx, s, removeArgs{name})
}

func (s *Store) remove(ctx context.Context, at owner.Here, r *removeArgs) error {
	name := r.Endpoint
	leave, err := s.enter(name)
	if err != nil {
		return err
	}
	defer leave()
	_, found, err := s.record(name)
	if err != nil {
		return err
	}
	if !found { // the event does not name the endpoint, and must not meet another of its hash
		return none(name)
	}
	replied := make(chan answer, 1)
	a, open := s.ask(ctx, at, name, &endpoint.DropCredentials{
		Reply: func(before []string, err error) { replied <- answer{before, err} },
	}, replied)
	if open {
		a.err = lost(a.err)
	}
	if a.err != nil {
		return translate(platform.NewCredentials{Endpoint: name}, a.err)
	}
	s.free(ctx, name, a.before)
	return nil
}

// free gives up the claims on identities that an endpoint has no more.
func (s *Store) free(ctx context.Context, name string, identities []string) {
	for _, identity := range identities {
		s.settleSoon(ctx, identity, name, time.Time{}, false)
	}
}
