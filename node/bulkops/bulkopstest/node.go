// Package bulkopstest runs bulk operations over a real fleet whose records lie in memory, for
// tests of the service and of its clients.
package bulkopstest

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/bulkops"
	"dormouse/node/credentials"
	"dormouse/node/fleet"
	"dormouse/node/owner"
	"dormouse/node/telemetry/telemetrytest"
	"dormouse/persistence/seal"
)

// Node leads all shards, and commits each turn at once.
type Node struct {
	Env   *endpoint.Env
	Fleet *fleet.Fleet
	// Latency is how long an event waits for its turn. It is set while no service runs.
	Latency time.Duration
	// Profiles serve campaigns. It is set while no service runs.
	Profiles bulkops.Profiles
	Alarms   Alarms

	t       testing.TB
	door    *owner.Door
	mu      sync.Mutex // held during a turn; guards what follows
	records *telemetrytest.Node
	fault   func() Fault
}

// Fault is what goes wrong with a turn.
type Fault int

// In both faults the caller hears that the leadership was lost.
const (
	NoFault Fault = iota
	LoseWrite
	LoseAnswer
)

// New makes a node without devices.
func New(t testing.TB) *Node {
	n := &Node{t: t, records: telemetrytest.New(nil, nil)}
	n.Env = n.records.Env
	n.Env.Config = endpoint.Config{AwakeTime: -1, MaxQueued: 3, MaxRequestTimeout: time.Hour, ServerKnown: true}
	ring, err := seal.New(make([]byte, 32))
	if err != nil {
		t.Fatal(err)
	}
	n.Env.Seal = ring
	logger := slog.New(slog.DiscardHandler)
	n.door = owner.NewDoor(owner.Options{Env: n.Env, Logger: logger})
	n.Fleet = fleet.New(n.Env, n.records, n.door, credentials.New(n.Env, n.records, n.door, logger), logger)
	n.Fleet.Follow(func(ids.Node) string { return "n1" })
	n.door.Open(n)
	return n
}

// Start runs a service until stop is called or the test ends. Several may run at once.
func (n *Node) Start() (s *bulkops.Service, stop func()) {
	s = bulkops.New(bulkops.Options{
		Door: n.door, State: n.records, Logger: n.door.Logger,
		Fleet: func(tenant string) bulkops.Fleet { return n.Fleet.In(tenant) },
		Campaigns: bulkops.CampaignOptions{
			Fleet:    func(tenant string) bulkops.CampaignFleet { return n.Fleet.In(tenant) },
			Alarms:   func(string) backend.AlarmRaiser { return &n.Alarms },
			Profiles: n.Profiles,
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	n.t.Cleanup(stop)
	return s, stop
}

// Serve starts a service for the options of the HTTP API.
func (n *Node) Serve() func(tenant string) backend.BulkOperations {
	s, _ := n.Start()
	return func(string) backend.BulkOperations { return s }
}

// Object creates a managed object.
func (n *Node) Object(body string) ids.Object {
	n.t.Helper()
	change, err := platform.ParseObjectChange([]byte(body))
	if err != nil {
		n.t.Fatal(err)
	}
	m, err := n.Fleet.CreateObject(n.t.Context(), change, backend.IdempotencyKey{})
	if err != nil {
		n.t.Fatal(err)
	}
	return m.ID
}

// Inject has next decide the fault of each turn; nil ends the faults.
func (n *Node) Inject(next func() Fault) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.fault = next
}

// Leads implements owner.Gate.
func (n *Node) Leads(ids.Shard) bool { return true }

// Post implements owner.Gate.
func (n *Node) Post(id ids.Endpoint, ev endpoint.Event) error {
	time.Sleep(n.Latency)
	return n.Do(n.Env.Shards.Of(id), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		e, err := endpoint.LoadFrom(s, id)
		if err != nil {
			panic(err)
		}
		e.Handle(now, ev, fx)
	}, nil)
}

// Do implements owner.Gate.
func (n *Node) Do(shard ids.Shard, turn func(time.Time, *endpoint.Shard, *endpoint.Effects), failed func(error)) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	fault := NoFault
	if n.fault != nil {
		fault = n.fault()
	}
	return n.records.Do(shard, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) {
		if turn(now, s, fx); fault == NoFault {
			return
		}
		if fault == LoseWrite {
			fx.Batch.Reset()
		}
		for i, reply := range fx.Replies {
			fx.Replies[i] = func(error) { reply(endpoint.ErrElsewhere) }
		}
	}, failed)
}
