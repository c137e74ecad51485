// Package subscriptionstest runs the subscription service on an in-memory node, with targets whose
// responses the test controls.
package subscriptionstest

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/outbound"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/mail"
	"dormouse/node/service/dataout/subscriptions"
	"dormouse/node/service/dataout/target"
	"dormouse/node/service/selections/selectionstest"
	"dormouse/persistence/seal"
)

// Script is a function that responds to a batch of messages in place of a real target server. Its
// results are those of target.Target.Send.
type Script func(ctx context.Context, to Opened, batch []feed.Message) (n int, err error)

// Opened holds the configuration and the environment with which a target was opened.
type Opened struct {
	target.Config
	target.Env
}

// Node is an in-memory test node with four shards and the tenants "management" and "acme". It opens no
// network connections.
type Node struct {
	*subscriptions.Service
	Log   *feed.Log
	Store *storetest.Store
	Group *system.Group
	Env   *endpoint.Env
	Door  *owner.Door
	Mail  *mail.Server // takes effect at the next call of Start
	// Full, while true, makes every commit to a shard fail. Suspended, while true, suspends the tenant
	// "acme".
	Full, Suspended atomic.Bool

	t      *testing.T
	gate   *nodetest.Node
	stop   func()
	script atomic.Pointer[Script]
	away   [4]atomic.Bool // true for each shard that has no leader

	mu     sync.Mutex
	alarms []platform.Alarm
}

// New starts a Node that runs until the test ends. Initially, its targets accept every message. If
// group is nil, the Node creates its own system group.
func New(t *testing.T, group *system.Group, keep feed.Retention) *Node {
	n := &Node{t: t, Store: new(storetest.Store), Group: group}
	n.gate = nodetest.New(n.Store, func(shard ids.Shard, b *wire.Batch) error {
		if n.Full.Load() {
			return endpoint.ErrFull
		}
		if n.away[shard].Load() {
			return endpoint.ErrElsewhere
		}
		n.Store.Apply(shard, b)
		return nil
	})
	n.Env = n.gate.Env
	n.SealWith(1)
	n.Door = owner.NewDoor(owner.Options{Cluster: cluster{n}, Env: n.Env, Logger: slog.New(slog.DiscardHandler)})
	if group == nil {
		n.Group = system.New(system.Options{Store: systemtest.New(), Door: n.Door})
	}
	n.Log = feed.New(feed.Options{Door: n.Door, Retention: keep})
	n.Answer(func(_ context.Context, _ Opened, batch []feed.Message) (int, error) { return len(batch), nil })
	n.Start()
	t.Cleanup(n.Stop)
	return n
}

// SealWith sets the keys that encrypt secrets at rest. Each key consists of the given byte repeated 32
// times. The first key is used for encryption.
func (n *Node) SealWith(keys ...byte) {
	var long [][]byte
	for _, key := range keys {
		long = append(long, bytes.Repeat([]byte{key}, 32))
	}
	ring, err := seal.New(long...)
	if err != nil {
		n.t.Fatal(err)
	}
	n.Env.Seal = ring
}

// Start creates and runs a new subscription Service on the node's existing stored data.
func (n *Node) Start() {
	service := subscriptions.New(subscriptions.Options{
		Door: n.Door, Group: n.Group, Log: n.Log, State: n.Store, Guard: new(outbound.Guard), Node: "n1",
		Open:      func(c target.Config, env target.Env) (target.Target, error) { return scripted{n, Opened{c, env}}, nil },
		Tenants:   func() ([]string, error) { return []string{"", "acme"}, nil },
		Suspended: func() map[string]bool { return map[string]bool{"acme": n.Suspended.Load()} },
		Alarms:    alarms{n}, Mail: n.Mail, Selections: selectionstest.WithGroups(nil),
	})
	n.Service = service
	n.Door.Open(n.gate, n.Group, n.Log, service)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { service.Run(ctx) })
	running.Go(func() { n.Log.Run(ctx) })
	n.stop = func() { cancel(); running.Wait() }
}

// Stop shuts down the Service gracefully.
func (n *Node) Stop() { n.stop() }

// Crash stops the Service without letting it save its progress, as if the node had crashed.
func (n *Node) Crash() {
	full := n.Full.Swap(true)
	n.stop()
	n.gate.Restart()
	n.Full.Store(full)
}

// Lead makes the node gain or lose the leadership of a shard. No other node takes over a shard that the
// node loses.
func (n *Node) Lead(shard ids.Shard, leads bool) {
	n.away[shard].Store(!leads)
	if leads {
		n.Door.LeadGained(shard)
	} else {
		n.Door.LeadLost(shard)
	}
}

// Answer sets the script with which all targets respond to subsequent batches. The script may be called
// concurrently.
func (n *Node) Answer(script Script) { n.script.Store(&script) }

// Alarms returns the alarms that the Service has raised.
func (n *Node) Alarms() []platform.Alarm {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.alarms)
}

// Commit writes one row to a shard's change log, with one change for each name. The name serves as both
// the change's endpoint name and the ID in its data. tenant must be in its stored form (see
// access.Stored).
func (n *Node) Commit(tenant string, shard ids.Shard, kind changelog.Kinds, names ...string) {
	n.t.Helper()
	at, _ := n.Door.Led(shard)
	err := at.Write(context.Background(), func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		for _, name := range names {
			subject := changelog.Subject{Log: &s.Log, Tenant: tenant, Device: ids.Object(shard) + 1, Endpoint: name, Time: now}
			subject.LogDeletion(&fx.Batch, kind, changelog.Deletion{ID: name})
		}
		return nil
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

// alarms implements subscriptions.Alarms in memory. It uses an alarm's type as its ID, and never clears
// an alarm.
type alarms struct{ *Node }

func (n alarms) Raise(_ context.Context, _ string, a platform.Alarm) (platform.Alarm, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.alarms, func(open platform.Alarm) bool { return open.ID == a.Type })
	if i < 0 {
		a.ID = a.Type
		i = len(n.alarms)
		n.alarms = append(n.alarms, a)
	}
	n.alarms[i].Count++
	return n.alarms[i], nil
}

func (n alarms) Update(_ context.Context, _, id string, c platform.AlarmChange) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	a := &n.alarms[slices.IndexFunc(n.alarms, func(open platform.Alarm) bool { return open.ID == id })]
	a.Text = *c.Text
	a.Other = c.Other
	return nil
}

// scripted is a target.Target that passes each batch to the Node's current Script.
type scripted struct {
	node *Node
	with Opened
}

func (s scripted) Send(ctx context.Context, batch []feed.Message) (int, error) {
	return (*s.node.script.Load())(ctx, s.with, batch)
}

func (scripted) Close() {}

// cluster implements owner.Cluster for a cluster that consists of only the test Node.
type cluster struct{ node *Node }

func (c cluster) Owner(shard ids.Shard) (_ ids.Node, self, known bool) {
	self = shard == ids.System || !c.node.away[shard].Load()
	return 0, self, self
}

func (cluster) Read(_ ids.Shard, done func(error)) { done(nil) }

func (cluster) Call(context.Context, ids.Node, byte, []byte) ([]byte, error) {
	return nil, errors.New("subscriptionstest: there is no other node")
}
