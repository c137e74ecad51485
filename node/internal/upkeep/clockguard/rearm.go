package clockguard

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/owner"
)

// A clock that is ahead sets the devices' timers to dates in the future, so silence would go unnoticed and
// registrations would not expire. Once the clock is corrected, these timers are fired early, and each
// endpoint then sets its timer again.

// rearmDevices is the number of devices that one call of rearmStep looks at.
const rearmDevices = 256

// rearmArgs are the arguments of one step of firing a shard's timers early.
type rearmArgs struct {
	In   ids.Shard `json:"shard"`
	From int64     `json:"from"` // timers before this time, in Unix milliseconds, are left alone
	Key  []byte    `json:"key"`  // of the contact record with which the step begins
}

// Shard implements owner.Args.
func (a rearmArgs) Shard(*endpoint.Env) ids.Shard { return a.In }

var rearmTimers = owner.New("rearmTimers", owner.Again, (*Service).rearmStep)

// rearm fires the timers that may have been set during a jump, in all shards. It may be repeated.
func (s *Service) rearm(ctx context.Context, j Jump) (failed error) {
	door, _ := s.Door()
	for shard := range ids.Shard(door.Env.Shards) {
		next := &rearmArgs{In: shard, From: j.From.UnixMilli()}
		for err := error(nil); next != nil && err == nil && door.YieldToDevices(ctx, 100*time.Millisecond); {
			next, err = rearmTimers.Call(ctx, s, *next)
			failed = cmp.Or(failed, err)
		}
	}
	return cmp.Or(failed, ctx.Err())
}

// rearmStep fires the timers of some devices. It returns the arguments of the next step, or nil at the end.
func (s *Service) rearmStep(ctx context.Context, at owner.Here, a *rearmArgs) (next *rearmArgs, err error) {
	door, _ := s.Door()
	seen := 0
	scan := door.Env.State.Scan(at.Shard(), wire.ClassContact, a.Key, nil, false, func(key, record []byte) bool {
		if seen++; seen > rearmDevices {
			next = &rearmArgs{a.In, a.From, slices.Clone(key)}
			return false
		}
		var c endpoint.Contact
		id, malformed := ids.ParseEndpoint(key)
		if malformed == nil && c.Parse(record) == nil && c.Timer != 0 && max(c.Timer, c.LastContact.UnixMilli()) >= a.From {
			err = owner.Translate(at.Post(id, endpoint.Deadline{At: c.Timer}))
		}
		return err == nil
	})
	if err = cmp.Or(err, scan); err != nil {
		return nil, err
	}
	// This empty write is answered after the events before it have been committed.
	return next, at.Write(ctx, func(time.Time, *endpoint.Shard, *endpoint.Effects) error { return nil })
}
