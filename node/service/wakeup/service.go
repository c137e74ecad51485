// Package wakeup wakes sleeping devices by calling a tenant's webhook, such as that of an SMS provider.
//
// The leader of each shard works through the shard's requests (see internal/domain/waking). A call costs money, so it
// takes these steps, each of which is committed before the next begins:
//
//  1. The leader of the system group counts the call against the tenant's limit.
//  2. The shard counts it against the device's limit, and deletes the request.
//  3. The node sends the HTTP request, once. Only a request whose cached access token gets the status 401 is repeated.
//  4. The shard stores the outcome.
//
// A crash can therefore lose a call that was counted, but can never repeat a call or exceed a limit.
package wakeup

import (
	"context"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
	"dormouse/node/api"
	"dormouse/node/core/outbound"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// Fleet gives access to one tenant's devices and operations. Package node/service/fleet implements it.
type Fleet interface {
	WakeSubject(id ids.Operation, now time.Time) (waking.Subject, error)
	Registration(ctx context.Context, device ids.Object) (api.Registration, error)
	ServerInstance(ctx context.Context, device ids.Object) (uint16, error)
	CountWakeNumbers(ctx context.Context, devices []ids.Object) (int64, error)
}

// Options holds the dependencies of a Service.
type Options struct {
	Group *system.Group
	Guard *outbound.Guard
	Fleet func(tenant string) Fleet // the tenant is in its stored form
}

// Service stores the webhooks of all tenants, and makes their calls. Its methods may be called concurrently.
type Service struct {
	o      Options
	door   *owner.Door
	env    *endpoint.Env
	tokens *tokenCache

	dispatcher, sweeper *owner.Runner
	running             context.Context // ends when the node stops
	working             sync.WaitGroup

	workers  sync.Map      // maps a workerKey to the channel that announces new requests to the worker
	slots    sync.Map      // maps a waking.Lane to the semaphore that limits its concurrent calls
	calling  sync.Map      // has the ids.Endpoint of each device whose call is in progress
	counting chan struct{} // a semaphore that keeps calls from crowding out other changes of the system group
}

// New returns the service. It makes calls only while Run is running.
func New(o Options) *Service {
	door, _ := o.Group.Door()
	s := &Service{o: o, door: door, env: door.Env, tokens: newTokenCache(o.Guard), counting: make(chan struct{}, countsAtOnce)}
	s.dispatcher = door.NewRunner("cannot read the requests to wake devices", s.dispatch)
	s.sweeper = door.NewMaintenance(owner.Task{Name: "wake-record-sweep", Every: 24 * time.Hour}, s.sweep)
	return s
}

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, "" }

// In implements owner.Service. It returns s itself, because the arguments of each method name their tenant.
func (s *Service) In(string) *Service { return s }

// System implements system.Service.
func (s *Service) System() *system.Group { return s.o.Group }

// Run makes the calls for the shards that this node leads, until ctx is done.
func (s *Service) Run(ctx context.Context) {
	s.running = ctx
	owner.RunAll(ctx, s.dispatcher, s.sweeper)
	s.working.Wait()
}

// Notify announces a new request in a shard. It does not block.
func (s *Service) Notify(shard ids.Shard) { s.dispatcher.Wake(shard) }

func (s *Service) today() waking.Day { return waking.DayOf(s.env.ScheduleTime(time.Now())) }

// sweep deletes the records of a shard that are no longer needed.
func (s *Service) sweep(ctx context.Context, at owner.Here) error {
	return owner.Sweep(ctx, s.env.State, at.Shard(), wire.ClassWake, func(records []owner.ScannedRecord) error {
		return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			for _, r := range records {
				if err := s.deleteIfObsolete(at.Shard(), r.Key, &fx.Batch); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

// deleteIfObsolete runs on the shard's loop, and reads the record again. It spares a device whose call is in progress,
// because the new count may not be committed yet.
func (s *Service) deleteIfObsolete(shard ids.Shard, key []byte, b *wire.Batch) error {
	if _, isCalling := s.calling.Load(waking.EndpointOf(key)); isCalling {
		return nil
	}
	value, found, err := s.env.State.Get(shard, wire.ClassWake, key, nil)
	if err != nil || !found {
		return err
	}
	isObsolete, err := waking.IsObsolete(s.env.State, shard, key, value, s.today())
	if isObsolete {
		b.Delete(wire.ClassWake, key)
	}
	return err
}
