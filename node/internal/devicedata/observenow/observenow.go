// Package observenow has devices that listen begin their automatic observations at once. Without it
// they begin at their next check-in, which may be a day away for a device that is always on. It
// stores nothing, so after a change of leader that check-in is the fallback.
package observenow

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/wire"
	"dormouse/internal/timing"
	"dormouse/node/owner"
)

const (
	// A job reads scanChunk contact records at a time, and pauses for pausePerDevice for each device
	// that it has told. So a node starts at most 1000 devices a second.
	scanChunk      = 256
	pausePerDevice = time.Millisecond
	// maxPending limits the requests that wait in a shard. Further ones are dropped.
	maxPending = 1000
	// A request waits up to maxLag for its mappings to reach this node, and looks every lagPoll.
	maxLag  = 10 * time.Second
	lagPoll = 50 * time.Millisecond
	// Start gives the leaders callTimeout, and calls parallelCalls of them at a time.
	callTimeout   = 2 * time.Second
	parallelCalls = 16
)

// Service tells the endpoints of the shards that this node leads. Its methods may be called
// concurrently.
type Service struct {
	*state
	tenant string // its stored name
}

type state struct {
	door   *owner.Door
	runner *owner.Runner

	mu      sync.Mutex
	pending map[ids.Shard][]request
}

// request names the devices to tell: those of a tenant that have an object.
type request struct {
	tenant string
	object uint16
	came   time.Time
}

// New returns the service. Run starts it.
func New(door *owner.Door) *Service {
	s := &Service{state: &state{door: door, pending: map[ids.Shard][]request{}}}
	s.runner = door.NewRunner("observations begin at the next check-in", s.tellDevices)
	return s
}

// Run works on requests until ctx is done.
func (s *Service) Run(ctx context.Context) { s.runner.Run(ctx) }

// Door implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.door, s.tenant }

// In implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{s.state, tenant} }

type startArgs struct {
	In     ids.Shard `json:"shard"`
	Object uint16    `json:"object"`
}

// Shard implements owner.Args.
func (a startArgs) Shard(*endpoint.Env) ids.Shard { return a.In }

var startMethod = owner.NewVoid("startObserving", owner.Again, (*Service).enqueue)

// Start asks the leader of each shard to tell the tenant's devices that have the object. It does
// not wait for the devices. A leader that does not answer is left out.
func (s *Service) Start(ctx context.Context, tenant string, object uint16) {
	if s.door.Env.FormatLevel() < format.Third {
		return // older nodes do not know the method
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	var calls errgroup.Group
	calls.SetLimit(parallelCalls)
	for shard := range ids.Shard(s.door.Env.Shards) {
		calls.Go(func() error { return startMethod.Do(ctx, s.In(access.Stored(tenant)), startArgs{shard, object}) })
	}
	_ = calls.Wait() // those devices begin at their next check-in
}

func (s *Service) enqueue(_ context.Context, at owner.Here, a *startArgs) error {
	s.mu.Lock()
	if list := s.pending[at.Shard()]; len(list) < maxPending {
		s.pending[at.Shard()] = append(list, request{s.tenant, a.Object, time.Now()})
	}
	s.mu.Unlock()
	s.runner.Wake(at.Shard())
	return nil
}

// takeReady removes and returns the requests of a shard whose mappings are in force at this node.
// waiting reports that others are left.
func (s *Service) takeReady(shard ids.Shard) (ready []request, waiting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending[shard] = slices.DeleteFunc(s.pending[shard], func(r request) bool {
		age := time.Since(r.came)
		inForce := age >= lagPoll && s.door.Env.ProtocolsOf(r.tenant).Observes(r.object)
		if inForce {
			ready = append(ready, r)
		}
		return inForce || age > maxLag
	})
	return ready, len(s.pending[shard]) > 0
}

// tellDevices is the job of a shard. It has each device that a request names follow its plan.
func (s *Service) tellDevices(ctx context.Context, at owner.Here) (next time.Time, err error) {
	ready, waiting := s.takeReady(at.Shard())
	if next = time.Now().Add(24 * time.Hour); waiting {
		next = time.Now().Add(lagPoll)
	}
	for from := []byte{}; len(ready) > 0 && from != nil && err == nil && ctx.Err() == nil; {
		var devices []ids.Endpoint
		devices, from, err = s.findListening(at.Shard(), from, ready)
		for _, id := range devices {
			_ = at.Post(id, endpoint.Replan{}) // a busy node leaves it to the next check-in
		}
		timing.Sleep(ctx, time.Duration(len(devices))*pausePerDevice)
	}
	return next, err
}

// findListening returns the requested devices that listen now, among scanChunk from a key on. next
// is the key to go on with, or nil at the end.
func (s *Service) findListening(shard ids.Shard, from []byte, requests []request) (devices []ids.Endpoint, next []byte, err error) {
	env, now, read := s.door.Env, time.Now(), 0
	var failed error
	err = env.State.Scan(shard, wire.ClassContact, from, nil, false, func(key, value []byte) bool {
		if read++; read > scanChunk {
			next = slices.Clone(key)
			return false
		}
		var c endpoint.Contact
		id, bad := ids.ParseEndpoint(key)
		if bad != nil || c.Parse(value) != nil || !c.Registered || !c.Listens(now, env.Settings()) {
			return true
		}
		var raw []byte
		if raw, _, failed = env.State.Get(shard, wire.ClassRegistration, key, nil); failed != nil {
			return false
		}
		if r, bad := endpoint.ParseRegistration(raw); bad == nil && slices.ContainsFunc(requests, func(q request) bool { return q.names(r) }) {
			devices = append(devices, id)
		}
		return true
	})
	return devices, next, errors.Join(err, failed)
}

// names reports whether the request is about a device. All tenants inherit from management.
func (q request) names(r *endpoint.Registration) bool {
	return (r.Tenant == q.tenant || access.Named(q.tenant) == access.Management) &&
		slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return o.Path.Object() == q.object })
}
