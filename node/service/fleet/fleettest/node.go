// Package fleettest provides the real backend of the HTTP API on an in-memory node, for testing the API and its
// clients. No device connects to the node, so operations stay PENDING.
package fleettest

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/service/connector"
	"dormouse/node/service/credentials"
	"dormouse/node/service/fleet"
	"dormouse/node/service/recovery"
	"dormouse/node/service/telemetry"
	"dormouse/persistence/seal"
)

// MaxFile is the size in bytes of the largest binary that a Node accepts.
const MaxFile = 1 << 20

// Node is an in-memory node that leads all shards and commits every write immediately.
type Node struct {
	*nodetest.Node
	Store *storetest.Store
	Door  *owner.Door
	// Fleet, Credentials and Recovery are those of the management tenant.
	Fleet       *fleet.Fleet
	Credentials *credentials.Store
	Recovery    *recovery.Service

	t         testing.TB
	connector *connector.Service
	telemetry *telemetry.Service
}

// Options adapts a Node to a test of restarts, failures or retention. All fields are optional.
type Options struct {
	// Store has the records with which the node starts.
	Store *storetest.Store
	// Commit decides the outcome of each commit. The batch is stored only if it calls store.
	Commit func(b *wire.Batch, store func()) error
	// Kept replaces the retention of one year.
	Kept func(tenant string, now time.Time) telemetry.Kept
}

// New returns a node that has no devices. It starts no background work.
func New(t testing.TB) *Node {
	t.Helper()
	return NewWith(t, Options{})
}

// NewWith is like New, with options.
func NewWith(t testing.TB, o Options) *Node {
	t.Helper()
	if o.Store == nil {
		o.Store = new(storetest.Store)
	}
	if o.Commit == nil {
		o.Commit = func(_ *wire.Batch, store func()) error { store(); return nil }
	}
	if o.Kept == nil {
		o.Kept = keepForAYear
	}
	ring, err := seal.New(make([]byte, seal.KeySize))
	if err != nil {
		t.Fatal(err)
	}
	n := &Node{t: t, Store: o.Store}
	var followers []func([]wire.ShardBatch)
	n.Node = nodetest.New(n.Store, func(shard ids.Shard, b *wire.Batch) error {
		return o.Commit(b, func() {
			n.Store.Apply(shard, b)
			for _, wrote := range followers {
				wrote([]wire.ShardBatch{{Shard: shard, Batch: b}})
			}
		})
	})
	n.Env.Seal = ring
	n.Env.Config = endpoint.Config{AwakeTime: -1, MaxQueued: 1000, MaxRequestTimeout: time.Hour, ServerKnown: true}
	logger := slog.New(slog.DiscardHandler)
	n.Door = owner.NewDoor(owner.Options{Env: n.Env, Logger: logger})
	n.Credentials = credentials.New(n.Env, n.Store, n.Door, logger)
	n.connector = n.newConnector(logger)
	n.Fleet = fleet.New(n.Env, n.Store, n.Door, n.Credentials, logger, fleet.Options{
		Limits: &fleet.BinaryLimits{File: MaxFile}, Connector: n.connector,
	})
	n.telemetry = telemetry.New(telemetry.Options{
		Door: n.Door, Env: n.Env, Sources: n.Fleet, Files: n.Fleet, Kept: o.Kept,
		Lives: func(tenant string) api.Events { return n.Fleet.In(tenant) },
	})
	n.Recovery = recovery.New(recovery.Options{
		Door: n.Door, State: n.Store, Credentials: n.Credentials, Telemetry: n.telemetry,
		Inventory: func(tenant string) recovery.Inventory { return n.Fleet.In(tenant) },
	})
	roster := n.Fleet.Follow(func(ids.Node) string { return "n1" })
	followers = append(followers, roster.Wrote, n.telemetry.Follow())
	n.Serve()
	return n
}

// Serve lets the Door run the calls of further services, besides those of the node's own.
func (n *Node) Serve(services ...any) {
	n.Door.Open(n.Node, append([]any{n.Fleet, n.Credentials, n.connector, n.telemetry, n.Recovery}, services...)...)
}

// Backend returns the backend of a tenant, as admin.Options expects it.
func (n *Node) Backend(tenant string) api.Backend { return n.Fleet.In(access.Stored(tenant)) }

// Telemetry returns a tenant's measurements, events and alarms, as admin.Options expects them.
func (n *Node) Telemetry(tenant string) api.Telemetry { return n.telemetry.In(access.Stored(tenant)) }

func keepForAYear(_ string, now time.Time) telemetry.Kept {
	k := telemetry.KeptSince(now.AddDate(-1, 0, 0))
	k.Default = telemetry.AllData
	return k
}

// Key returns the newest pre-shared key that a handshake of the endpoint would find, or nil if the endpoint has no
// credentials in the management tenant.
func (n *Node) Key(name string) []byte {
	n.t.Helper()
	c, err := n.Credentials.Get(n.t.Context(), name)
	if errors.Is(err, api.ErrNotFound) {
		return nil
	}
	if err != nil {
		n.t.Fatal(err)
	}
	keys, _, err := n.Credentials.KnownKeys([]byte(c.Identity))
	if err != nil || len(keys) == 0 {
		n.t.Fatalf("the identity %q of %s has no key: %v", c.Identity, name, err)
	}
	return keys[0].Secret
}

// PutValue stores the last value of a resource, as if the device had reported it.
func (n *Node) PutValue(device ids.Object, path lwm2m.Path, v endpoint.LastValue) {
	n.Store.Put(n.Env.Shards.OfObject(device), wire.ClassValue, wire.ValueKey(device.Endpoint(), path), v.Append(nil))
}

// PutEvent stores a lifecycle event of a device.
func (n *Node) PutEvent(device ids.Object, e lifecycle.Event) {
	var b wire.Batch
	e.Put(device.Endpoint(), &b)
	n.Store.Apply(n.Env.Shards.OfObject(device), &b)
}
