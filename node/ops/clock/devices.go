package clock

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/parallel"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// A clock that is ahead moves the devices' deadlines into the future, so silence would go unnoticed and
// registrations would not expire. Once the clock is corrected, each device is therefore told about the jump.

// devicesPerStep is the number of devices that one call of correctStep corrects.
const devicesPerStep = 64

// correctArgs are the arguments of one step of correcting a shard's devices.
type correctArgs struct {
	In   ids.Shard `json:"shard"`
	Jump Jump      `json:"jump"`
	Key  []byte    `json:"key"` // of the contact record with which the step begins
}

// Shard implements owner.Args.
func (a correctArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var correctDeadlines = owner.New("correctDeadlines", owner.Again, (*Service).correctStep)

// correctDevices tells the devices of all shards about a jump. It may be repeated.
func (s *Service) correctDevices(ctx context.Context, j Jump) (failed error) {
	door, _ := s.Door()
	for shard := range ids.Shard(door.Env.Shards) {
		next := &correctArgs{In: shard, Jump: j}
		for next != nil && door.YieldToDevices(ctx, owner.ShortYield) {
			var err error
			next, err = correctDeadlines.Call(ctx, s, *next)
			if err != nil {
				failed = cmp.Or(failed, err)
				break
			}
		}
	}
	return cmp.Or(failed, ctx.Err())
}

// correctStep corrects some devices. It returns the arguments of the next step, or nil at the end.
func (s *Service) correctStep(ctx context.Context, at owner.Here, a *correctArgs) (next *correctArgs, err error) {
	door, _ := s.Door()
	var devices []ids.Endpoint
	err = door.Env.State.Scan(at.Shard(), wire.ClassContact, a.Key, nil, false, func(key, _ []byte) bool {
		if len(devices) == devicesPerStep {
			next = &correctArgs{a.In, a.Jump, slices.Clone(key)}
		} else if id, malformed := ids.ParseEndpoint(key); malformed == nil {
			devices = append(devices, id)
		}
		return next == nil
	})
	event := func(reply func(error)) endpoint.Event {
		return &endpoint.ClockCorrected{From: a.Jump.From, Ahead: a.Jump.Ahead, Reply: reply}
	}
	failures := parallel.Map(devices, func(id ids.Endpoint) error {
		err := at.Tell(ctx, id, event)
		if errors.Is(err, api.ErrNotFound) {
			return nil
		}
		return err
	})
	return next, cmp.Or(err, cmp.Or(failures...))
}
