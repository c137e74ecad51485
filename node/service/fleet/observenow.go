package fleet

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

const (
	// scanChunk is the number of devices that the background job reads at a time. The job pauses for
	// pausePerDevice for each device whose observations it starts, which limits a node to 1000 devices per
	// second.
	scanChunk      = 256
	pausePerDevice = time.Millisecond
	// maxPending is the maximum number of queued requests to start observations in one shard. Further
	// requests are dropped.
	maxPending = 1000
	// maxLag is how long a request to start observations allows for the changed mappings to be replicated to
	// this node. lagPoll is the interval at which that is checked.
	maxLag  = 10 * time.Second
	lagPoll = 50 * time.Millisecond
	// callTimeout is how long [ObserveNow.Start] waits for the shard leaders, and parallelCalls is the number of
	// leaders that it calls at a time.
	callTimeout   = 2 * time.Second
	parallelCalls = 16
)

// ObserveNow makes listening devices start their automatic observations, in the shards that this node
// leads. Its methods may be called concurrently.
type ObserveNow struct {
	*state
	tenant string // the tenant's name as it appears in stored records
}

type state struct {
	door   *owner.Door
	runner *owner.Runner

	mu      sync.Mutex
	pending map[ids.Shard][]request
}

// request selects the devices whose observations should start: the tenant's devices that have the given
// LwM2M object.
type request struct {
	tenant string
	object uint16
	came   time.Time
	served *devicetype.Set // the tenant's device types when the request was last served; nil until then
}

// NewObserveNow returns an ObserveNow. It processes requests only while Run is running.
func NewObserveNow(door *owner.Door) *ObserveNow {
	s := &ObserveNow{state: &state{door: door, pending: map[ids.Shard][]request{}}}
	s.runner = door.NewRunner("cannot start new observations immediately; they will start at each device's next check-in", s.startObservations)
	return s
}

// Run processes the requests for the shards that this node leads, until ctx is done.
func (s *ObserveNow) Run(ctx context.Context) {
	timers := s.door.NewRunner("cannot check which listening devices have gone quiet", s.setSilenceTimers)
	timers.Delay = silenceTimersDelay
	owner.RunAll(ctx, s.runner, timers)
}

// Door returns the router for calls to shard leaders, and the service's tenant. It implements owner.Service.
func (s *ObserveNow) Door() (*owner.Door, string) { return s.door, s.tenant }

// In returns the ObserveNow for the given tenant. It implements owner.Service.
func (s *ObserveNow) In(tenant string) *ObserveNow { return &ObserveNow{s.state, tenant} }

type startArgs struct {
	In     ids.Shard `json:"shard"`
	Object uint16    `json:"object"`
}

// Shard returns the shard whose leader must serve the call. It implements owner.Args.
func (a startArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var startMethod = owner.NewVoid("startObserving", owner.Again, (*ObserveNow).enqueue)

// Start asks the leader of each shard to start the automatic observations on the tenant's listening
// devices that have one of the objects. It does not wait for the devices, and skips leaders that do not
// respond.
func (s *ObserveNow) Start(ctx context.Context, tenant string, objects []uint16) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	var calls errgroup.Group
	calls.SetLimit(parallelCalls)
	for _, object := range objects {
		for shard := range ids.Shard(s.door.Env.Shards) {
			calls.Go(func() error { return startMethod.Do(ctx, s.In(access.Stored(tenant)), startArgs{shard, object}) })
		}
	}
	_ = calls.Wait() // devices in a failed shard start at their next check-in
}

func (s *ObserveNow) enqueue(_ context.Context, at owner.Here, a *startArgs) error {
	s.mu.Lock()
	list := slices.DeleteFunc(s.pending[at.Shard()], func(r request) bool { return r.tenant == s.tenant && r.object == a.Object })
	if len(list) < maxPending {
		list = append(list, request{tenant: s.tenant, object: a.Object, came: time.Now()})
	}
	s.pending[at.Shard()] = list
	s.mu.Unlock()
	s.runner.Wake(at.Shard())
	return nil
}

// takeReady returns the shard's requests to start observations that must be served now. This node cannot tell whether
// it has already received the changed mappings, so a request is served at once, and again whenever the tenant's device
// types change within maxLag. The result waiting reports whether any requests remain in the queue.
func (s *ObserveNow) takeReady(shard ids.Shard) (ready []request, waiting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	list := s.pending[shard]
	for i := range list {
		r := &list[i]
		current := s.door.Env.ProtocolsOf(r.tenant)
		if r.served != current {
			r.served = current
			ready = append(ready, *r)
		}
	}
	s.pending[shard] = slices.DeleteFunc(list, func(r request) bool { return time.Since(r.came) > maxLag })
	return ready, len(s.pending[shard]) > 0
}

// startObservations is the background job that processes a shard's queued requests to start observations. It
// makes each matching device that is awake update its observations. It returns the time of its next run.
func (s *ObserveNow) startObservations(ctx context.Context, at owner.Here) (next time.Time, err error) {
	ready, waiting := s.takeReady(at.Shard())
	next = time.Now().Add(24 * time.Hour)
	if waiting {
		next = time.Now().Add(lagPoll)
	}
	for from := []byte{}; len(ready) > 0 && from != nil && ctx.Err() == nil; {
		var devices []ids.Endpoint
		devices, from, err = s.findListening(at.Shard(), from, ready)
		for _, id := range devices {
			_ = at.Post(id, endpoint.Replan{}) // if the node is busy, the device's next check-in does this
		}
		timing.Sleep(ctx, time.Duration(len(devices))*pausePerDevice)
		if err != nil {
			return next, err
		}
	}
	return next, nil
}

// findListening scans up to scanChunk devices of a shard, and returns those that are awake and match one of
// the requests. The argument from is the key at which the scan starts. The result next is the key at which to
// continue, or nil at the end of the shard.
func (s *ObserveNow) findListening(shard ids.Shard, from []byte, requests []request) (devices []ids.Endpoint, next []byte, err error) {
	env := s.door.Env
	now := time.Now()
	read := 0
	err = wire.Walk(env.State, shard, wire.ClassContact, from, nil, false, func(key, value []byte) (bool, error) {
		read++
		if read > scanChunk {
			next = slices.Clone(key)
			return false, nil
		}
		var c endpoint.Contact
		id, bad := ids.ParseEndpoint(key)
		if bad != nil || c.Parse(value) != nil || !c.Registered || !c.Listens(now, env.Settings()) {
			return true, nil
		}
		raw, _, err := env.State.Get(shard, wire.ClassRegistration, key, nil)
		if err != nil {
			return false, err
		}
		if r, bad := endpoint.ParseRegistration(raw); bad == nil && slices.ContainsFunc(requests, func(q request) bool { return q.selectsDevice(r) }) {
			devices = append(devices, id)
		}
		return true, nil
	})
	return devices, next, err
}

// selectsDevice reports whether the request selects the device with registration r. A request of the management
// tenant selects devices of all tenants, because they inherit its device types.
func (q request) selectsDevice(r *endpoint.Registration) bool {
	return (r.Tenant == q.tenant || access.Named(q.tenant) == access.Management) &&
		slices.ContainsFunc(r.Objects.Objects, func(o link.Object) bool { return o.Path.Object() == q.object })
}
