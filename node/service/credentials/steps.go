package credentials

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// identityFault says with which identity a change failed.
type identityFault struct {
	identity string
	error
}

func (f *identityFault) Unwrap() error { return f.error }

// change makes the event that gives an endpoint identities which are reserved until
// then.
type change func(until time.Time, reply func(before []string, err error)) endpoint.Event

// give takes the three steps for all identities that an endpoint is to have: it
// reserves each of them, lets the endpoint change, and settles them and those that it
// had before. They are reserved in the order of their hashes, so that of two that want
// the same ones, one gets them all.
func (s *Store) give(ctx context.Context, at owner.Here, name string, identities []string, c change) error {
	identities = slices.Clone(identities)
	hash := func(identity string) ids.Identity { return s.env.Key.Identity([]byte(identity)) }
	slices.SortFunc(identities, func(a, b string) int { return cmp.Compare(hash(a), hash(b)) })
	made := make([]Reservation, 0, len(identities))
	for _, identity := range identities {
		r, err := s.Reserve(ctx, identity, name)
		if err != nil {
			s.returned(ctx, name, identities, made, false, false)
			return &identityFault{identity, err}
		}
		made = append(made, r)
	}
	replied := make(chan answer, 1)
	a, open := s.ask(ctx, at, name, c(
		time.Now().Add(keyring.ReserveFor/2), // the reservations that were just made are good for longer
		func(before []string, err error) { replied <- answer{before, err} },
	), replied)
	if open {
		return lost(a.err)
	}
	s.returned(ctx, name, identities, made, a.err == nil || decided(a.err), a.err == nil)
	if a.err == nil {
		s.free(ctx, name, slices.DeleteFunc(slices.Clone(a.before), func(identity string) bool { return slices.Contains(identities, identity) }))
	}
	return a.err
}

// decided reports an error that the endpoint answered with when it looked at the
// change, rather than one that says that it did not.
func decided(err error) bool {
	for _, by := range []error{
		endpoint.ErrCredentials, endpoint.ErrTenant, endpoint.ErrAnnounced, endpoint.ErrQuota,
		endpoint.ErrSupersededKey, endpoint.ErrUnverifiedKey, keyring.ErrTooMany,
	} {
		if errors.Is(err, by) {
			return true
		}
	}
	return false
}

// returned settles the reservations that were made. Where the endpoint was not asked,
// a call that was given up before may still give it an identity that was reserved then.
func (s *Store) returned(ctx context.Context, name string, identities []string, made []Reservation, asked, isGiven bool) {
	for i, r := range made {
		if asked || r.Fresh {
			s.settleSoon(ctx, identities[i], name, r.Until, isGiven)
		}
	}
}

// answer is an endpoint's, with the identities that it had before.
type answer struct {
	before []string
	err    error
}

// ask posts an event and waits for the answer. open says that there is none, and
// that the event may still have its effect: nobody waits any more, or the node
// stops or loses the shard with the write on its way.
func (s *Store) ask(ctx context.Context, at owner.Here, name string, ev endpoint.Event, replied <-chan answer) (a answer, open bool) {
	if err := at.Post(s.env.Key.Endpoint(name), ev); err != nil {
		return answer{err: err}, false
	}
	select {
	case a := <-replied:
		return a, errors.Is(a.err, endpoint.ErrClosed) || errors.Is(a.err, endpoint.ErrElsewhere)
	case <-ctx.Done():
		return answer{err: ctx.Err()}, true
	}
}

// lost is the error of what was taken and may still be done: no other node knows.
func lost(err error) error {
	if errors.Is(err, endpoint.ErrElsewhere) || errors.Is(err, endpoint.ErrClosed) {
		return fmt.Errorf("%w: %v", api.ErrUnknown, err)
	}
	return err
}

// settleSoon has a failure that is nobody's: a claim is good as long as its endpoint
// has the identity, and blocks nobody for long when it has it not.
func (s *Store) settleSoon(ctx context.Context, identity, name string, until time.Time, isGiven bool) {
	if err := s.Settle(ctx, identity, name, until, isGiven); err != nil {
		s.logger.Debug("cannot update the reservation of a device identity; the periodic cleanup will do it", "endpoint", name, "error", err)
	}
}
