// Package campaignstest runs bulk operations against a real fleet whose records are kept in memory. It is
// for tests of package campaigns and of its clients.
package campaignstest

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
	"dormouse/node/service/selections"
	"dormouse/node/service/telemetry/telemetrytest"
	"dormouse/persistence/seal"
)

// Node is an in-memory test node that leads all shards and commits every write immediately.
type Node struct {
	Env   *endpoint.Env
	Fleet *fleet.Fleet
	// Latency delays each event that is posted to a device. Set it only while no service is running.
	Latency time.Duration
	// Profiles provides the profile revisions for campaigns. Set it only while no service is running.
	Profiles campaigns.Profiles
	Alarms   Alarms
	// Selections is the registry of the service that was started last.
	Selections *selections.Registry

	t       testing.TB
	door    *owner.Door
	mu      sync.Mutex // held while a shard's work runs; guards the following fields
	records *telemetrytest.Node
	fault   func() Fault

	level atomic.Int64
}

// Fault is a failure that a test injects into a write to a shard.
type Fault int

// LoseWrite discards the write, and LoseAnswer commits it. In both cases the caller is told that the
// leadership was lost.
const (
	NoFault Fault = iota
	LoseWrite
	LoseAnswer
)

// New returns a test node that has no devices.
func New(t testing.TB) *Node {
	n := &Node{t: t, records: telemetrytest.New(nil, nil)}
	n.Env = n.records.Env
	n.Env.Config = endpoint.Config{AwakeTime: -1, MaxQueued: 3, MaxRequestTimeout: time.Hour, ServerKnown: true}
	ring, err := seal.New(make([]byte, 32))
	if err != nil {
		t.Fatal(err)
	}
	n.Env.Seal = ring
	n.SetLevel(format.Program().Newest)
	n.Env.Level = func() format.Level { return format.Level(n.level.Load()) }
	logger := slog.New(slog.DiscardHandler)
	n.door = owner.NewDoor(owner.Options{Env: n.Env, Logger: logger})
	n.Fleet = fleet.New(n.Env, n.records, n.door, credentials.New(n.Env, n.records, n.door, logger), logger, fleet.Options{})
	roster := n.Fleet.Follow(func(ids.Node) string { return "n1" })
	n.records.Followers = append(n.records.Followers, roster.Wrote)
	n.door.Open(n)
	return n
}

// SetLevel sets the format level that is in force.
func (n *Node) SetLevel(level format.Level) { n.level.Store(int64(level)) }

// Start runs a new bulk operation service on the node until stop is called or the test ends. Several
// services may run at the same time.
func (n *Node) Start() (s *campaigns.Service, stop func()) {
	n.Selections = selections.NewRegistry(selections.Options{
		Fleet: func(_ context.Context, tenant string, _ access.DeviceScope) (selections.Fleet, error) {
			return n.Fleet.In(tenant), nil
		},
		FormatLevel: n.Env.FormatLevel,
	})
	s = campaigns.New(campaigns.Options{
		Door: n.door, State: n.records, Logger: n.door.Logger, Selections: n.Selections,
		Fleet: func(tenant string) campaigns.Fleet { return n.Fleet.In(tenant) },
		Campaigns: campaigns.CampaignOptions{
			Fleet:    func(tenant string) campaigns.CampaignFleet { return n.Fleet.In(tenant) },
			Alarms:   func(string) api.AlarmRaiser { return &n.Alarms },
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

// Serve starts a bulk operation service, and returns it in the form that the options of the HTTP API
// expect.
func (n *Node) Serve() func(tenant string) api.BulkOperations {
	s, _ := n.Start()
	return func(string) api.BulkOperations { return s }
}

// Object creates a managed object from a JSON body and returns its ID. It fails the test on an error.
func (n *Node) Object(body string) ids.Object {
	n.t.Helper()
	change, err := platform.ParseObjectChange([]byte(body))
	if err != nil {
		n.t.Fatal(err)
	}
	m, err := n.Fleet.CreateObject(n.t.Context(), change, api.IdempotencyKey{})
	if err != nil {
		n.t.Fatal(err)
	}
	return m.ID
}

// Inject makes the node call next before each write to a shard, to choose the fault for that write.
// Passing nil turns fault injection off.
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
		turn(now, s, fx)
		if fault == NoFault {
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
