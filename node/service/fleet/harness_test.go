package fleet

import (
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
)

// begin is when a test's bubble of time begins.
var begin = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

// inTime runs a test on a clock of its own.
func inTime(t *testing.T, f func(t *testing.T, n *node)) {
	synctest.Test(t, func(t *testing.T) {
		pass(time.Until(begin))
		f(t, newNode())
	})
}

// node is a State and a Gate in memory: every event is handled at once by an
// endpoint that is built from the records and forgotten again.
type node struct {
	*Fleet
	*storetest.Store
	gate *nodetest.Node

	mu      sync.Mutex // guards all below
	refused error      // what the gate answers, nil: it works
	posted  []endpoint.Event
	foreign map[ids.Shard]bool // led by others
}

const shards = 8

func newNode() *node {
	n := &node{Store: new(storetest.Store)}
	n.gate = nodetest.New(n, n.commit)
	env := n.gate.Env
	env.Config = endpoint.Config{AcceptUnknown: true, AwakeTime: -1, RequestTimeout: 180 * time.Second, MaxRequestTimeout: 600 * time.Second,
		LifetimeGrace: time.Hour, MaxPending: 10, MaxQueued: 5, StarvedAfter: 48 * time.Hour}
	env.Key, env.Shards = ids.Key{1}, shards
	logger := slog.New(slog.NewTextHandler(io.Discard, nil))
	n.Fleet = newFleet(env, n, n, logger)
	return n
}

// newFleet is one of a node that is alone, with a gate of its own.
func newFleet(env *endpoint.Env, state wire.Reader, gate owner.Gate, logger *slog.Logger) *Fleet {
	door := owner.NewDoor(owner.Options{Env: env, Logger: logger})
	f := New(env, state, door, credentials.New(env, state, door, logger), logger, Options{})
	door.Open(gate, f, f.credentials)
	return f
}

// at is a shard that the node leads.
func (n *node) at(shard ids.Shard) owner.Here {
	at, _ := n.door.Led(shard)
	return at
}

func (n *node) put(s ids.Shard, c wire.Class, key, value []byte) { n.Store.Put(s, c, key, value) }

// Post implements Gate.
func (n *node) Post(id ids.Endpoint, ev endpoint.Event) error {
	n.mu.Lock()
	refused := n.refused
	n.posted = append(n.posted, ev)
	n.mu.Unlock()
	if refused != nil {
		return refused
	}
	return n.gate.Post(id, ev)
}

// Leads implements Gate: all shards but those that are foreign.
func (n *node) Leads(shard ids.Shard) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.foreign[shard]
}

// Do implements Gate.
func (n *node) Do(shard ids.Shard, f func(time.Time, *endpoint.Shard, *endpoint.Effects), failed func(error)) error {
	n.mu.Lock()
	refused := n.refused
	n.mu.Unlock()
	if refused != nil {
		return refused
	}
	return n.gate.Do(shard, f, failed)
}

func (n *node) commit(shard ids.Shard, b *wire.Batch) error {
	n.Store.Apply(shard, b)
	if n.roster != nil {
		n.roster.Wrote([]wire.ShardBatch{{Shard: shard, Batch: b}})
	}
	return nil
}

// count is the number of records of a class.
func (n *node) count(c wire.Class) int { return n.Store.Count(c) }

// device stores the records of a device that is registered now.
func (n *node) device(name string, change func(*endpoint.Registration, *endpoint.Contact)) ids.Endpoint {
	id := n.env.Key.Endpoint(name)
	now := time.Now()
	r := endpoint.Registration{Name: name, Created: now, Registered: true, Since: now, Lifetime: 600, Binding: "U"}
	c := endpoint.Contact{LastContact: now, LastUpdate: now, Registered: true, Lifetime: 600, Timer: now.UnixMilli() + 1,
		Path: wire.ReturnPath{Peer: netip.MustParseAddrPort("[2001:db8::1]:5683")}}
	r.Settings.Format = 0xffff
	if change != nil {
		change(&r, &c)
	}
	shard, key := n.env.Shards.Of(id), wire.EndpointKey(id)
	n.put(shard, wire.ClassRegistration, key, r.Append(nil))
	n.put(shard, wire.ClassContact, key, c.Append(nil))
	return id
}

// operation stores an operation that ended.
func (n *node) operation(id ids.Operation, e ids.Endpoint, status operations.Status) {
	op := operations.Operation{ID: id, Endpoint: e, Device: e.Object(), Status: status, Text: "read /3", Updated: id.Time()}
	n.put(id.Shard(), wire.ClassOperation, wire.OperationKey(id), op.Append(nil))
	n.put(id.Shard(), wire.ClassByDevice, wire.DeviceOperationKey(e, id), nil)
}

var errBroken = errors.New("the disk is broken")
