package credentials

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// A claim is decided in two turns of its shard, between which it is looked at what
// an endpoint has, maybe on another node:
//
//	table: begin ─▶ turn: read the claim ─▶ read the endpoint ─▶ turn: write the claim ─▶ table: end
//
// From begin to end nobody else here decides on the claim, and that nobody did
// elsewhere the second turn sees by the endpoint.Shard: it is that of the first one
// as long as this node has led the shard all the time. If no endpoint has to be read,
// the first turn decides.

// question returns the claim of which a decision must know whether its endpoint has the identity. If that is the zero
// Claim, nothing is read, and the answer is false.
type question func(before keyring.Claim) keyring.Claim

// aboutHolder is the question about the stored claim itself.
func aboutHolder(before keyring.Claim) keyring.Claim { return before }

// decision is what becomes of a claim (keyring.Sweep and the like).
type decision func(now time.Time, before keyring.Claim, has bool) (after keyring.Claim, changed bool)

// decide lets the owner of an identity's shard change its claim, and waits for
// the commit. It gives up waiting when ctx is done, and what was asked goes on.
func (s *Store) decide(ctx context.Context, at owner.Here, identity string, q question, d decision) error {
	i := s.env.Key.Identity([]byte(identity))
	shard := at.Shard()
	if err := s.begin(shard, i); err != nil {
		return err
	}
	done := make(chan error, 1)
	s.carry(at, i, q, d, func(err error) {
		s.end(shard, i)
		done <- err
	})
	return timing.Await(ctx, done)
}

func (s *Store) begin(shard ids.Shard, i ids.Identity) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tables[shard].Begin(i)
}

func (s *Store) end(shard ids.Shard, i ids.Identity) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tables[shard].End(i)
}

// carry begins the steps of a decision, and calls finish after the last. Reading an endpoint takes a goroutine, of which there
// are at most keyring.MaxPending for each shard.
func (s *Store) carry(at owner.Here, i ids.Identity, q question, d decision, finish func(error)) {
	var before, asked keyring.Claim
	var led *endpoint.Shard
	write := func(now time.Time, has bool, fx *endpoint.Effects) {
		switch after, changed := d(now, before, has); {
		case !changed:
		case after.IsZero():
			fx.Batch.Delete(wire.ClassClaim, wire.ClaimKey(i))
		default:
			fx.Batch.Put(wire.ClassClaim, wire.ClaimKey(i), after.Append(nil))
		}
	}
	askAndWrite := func() {
		has, err := s.has(asked)
		if err != nil {
			finish(err)
			return
		}
		s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) error {
			if sh != led {
				return fmt.Errorf("the leader of the shard changed in the meantime: %w", endpoint.ErrElsewhere)
			}
			write(now, has, fx)
			return nil
		}, finish)
	}
	s.turn(at, func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) (err error) {
		led = sh
		before, err = s.claimIn(s.env.State, i)
		asked = q(before)
		if err == nil && asked.IsZero() {
			write(now, false, fx)
		}
		return err
	}, func(err error) {
		if err != nil || asked.IsZero() {
			finish(err)
		} else {
			go askAndWrite()
		}
	})
}

// turn runs f on the goroutine of a shard, and calls done after the commit of what it
// wants. done must not block.
func (s *Store) turn(at owner.Here, f func(time.Time, *endpoint.Shard, *endpoint.Effects) error, done func(error)) {
	err := at.Do(func(now time.Time, sh *endpoint.Shard, fx *endpoint.Effects) {
		refused := f(now, sh, fx)
		fx.Replies = append(fx.Replies, func(err error) { done(cmp.Or(refused, lost(err))) })
	}, done)
	if err != nil {
		done(err)
	}
}

// claimArgs are an endpoint and an identity that it is to have, or has.
type claimArgs struct {
	Identity []byte    `json:"identity"` // not text of necessity
	Endpoint string    `json:"endpoint"`
	Until    time.Time `json:"until,omitzero"`
	IsGiven  bool      `json:"given,omitempty"` // the endpoint has got the identity under the reservation Until
}

func (a claimArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.OfIdentity(env.Key.Identity(a.Identity))
}

// Of two reservations the older one is nobody's then, and the newer one the endpoint's.
var (
	reserveClaim = owner.New("reserveClaim", owner.Again, (*Store).reserve)
	settleClaim  = owner.NewVoid("settleClaim", owner.Again, (*Store).settle)
)

// Reserve claims an identity for an endpoint. The errors of keyring.Reserve and
// keyring.ErrPending refuse.
func (s *Store) Reserve(ctx context.Context, identity, endpoint string) (Reservation, error) {
	return reserveClaim.Call(ctx, s, claimArgs{Identity: []byte(identity), Endpoint: endpoint})
}

func (s *Store) reserve(ctx context.Context, at owner.Here, a *claimArgs) (Reservation, error) {
	identity, name := string(a.Identity), a.Endpoint
	var r Reservation
	var refused error
	err := s.decide(ctx, at, identity, aboutHolder, func(now time.Time, before keyring.Claim, had bool) (after keyring.Claim, changed bool) {
		after, refused = keyring.Reserve(now, before, identity, name, had)
		r = Reservation{Fresh: before.Endpoint != name, Until: after.Until}
		return after, refused == nil
	})
	if err != nil {
		return Reservation{}, err // the turn may still run
	}
	return r, refused
}

// Settle ends the endpoint's claim on an identity by what the endpoint has. A
// reservation is that of until or left alone: a newer one is another call's to settle.
// isGiven says that the endpoint has got the identity under that reservation, which spares reading it.
func (s *Store) Settle(ctx context.Context, identity, endpoint string, until time.Time, isGiven bool) error {
	return settleClaim.Do(ctx, s, claimArgs{[]byte(identity), endpoint, until, isGiven})
}

func (s *Store) settle(ctx context.Context, at owner.Here, a *claimArgs) error {
	identity, name := string(a.Identity), a.Endpoint
	// If the endpoint has lost the identity again, a confirmed claim blocks nobody, and goes with the sweep.
	confirms := func(before keyring.Claim) bool { return a.IsGiven && !before.Confirmed() }
	its := func(before keyring.Claim) keyring.Claim {
		if confirms(before) {
			return keyring.Claim{}
		}
		return keyring.Claim{Identity: identity, Endpoint: name}
	}
	return s.decide(ctx, at, identity, its, func(_ time.Time, before keyring.Claim, has bool) (after keyring.Claim, changed bool) {
		if !before.Confirmed() && !before.Until.Equal(a.Until) {
			return before, false
		}
		return keyring.Settle(before, identity, name, has || confirms(before))
	})
}
