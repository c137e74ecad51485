package owner

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// Cluster provides the current leader of each shard and sends requests to other nodes. Implementations
// must be safe for concurrent use.
type Cluster interface {
	// Owner returns the node that leads a shard, according to this node's current knowledge. self is
	// true if this node is the leader, and known is false if no leader is known. Owner does not block.
	Owner(shard ids.Shard) (node ids.Node, self, known bool)
	// Read implements a read barrier. It calls done once, from any goroutine, when the local store
	// contains everything that was committed to the shard before the call. If this node does not lead
	// the shard, done receives an error.
	Read(shard ids.Shard, done func(error))
	// Call sends a request to Door.Serve on another node and returns the response. If the error has a
	// NotSent method that returns true, the request was not carried out and never will be. If the error
	// has a Code method, it was returned by Serve. After any other error the outcome is unknown.
	Call(ctx context.Context, to ids.Node, kind byte, request []byte) ([]byte, error)
}

// singleNode implements Cluster for a standalone node, which leads every shard.
type singleNode struct{}

func (singleNode) Owner(ids.Shard) (ids.Node, bool, bool) { return 0, true, true }
func (singleNode) Read(_ ids.Shard, done func(error))     { done(nil) }
func (singleNode) Call(context.Context, ids.Node, byte, []byte) ([]byte, error) {
	return nil, errors.New("cannot forward the request, because there is no other node")
}

// Gate passes changes to the shards that this node leads. Package actors/shell implements it.
//
// The method Do runs the function f on the shard's goroutine. Any reply callbacks that f registers run on the
// same goroutine, one at a time. If Do has accepted f but later cannot run it, Do calls the callback named
// failed instead. The endpoint.Shard that f receives is a new one each time this node becomes the shard's
// leader.
type Gate interface {
	Leads(shard ids.Shard) bool
	Post(id ids.Endpoint, ev endpoint.Event) error
	Do(shard ids.Shard, f func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects), failed func(error)) error
}

// Options configure a Door.
type Options struct {
	Cluster Cluster // nil for a node without a cluster
	Env     *endpoint.Env
	Logger  *slog.Logger
}

// Door routes each change to the node that leads its shard. Its methods may be called
// concurrently.
type Door struct {
	Options
	// Pacer paces the node's background work. Its functions may be replaced before the Door is used.
	Pacer Pacer

	targets atomic.Pointer[targets]
	servers [16]Server // request handlers, indexed by request kind (except KindMethod)

	demand atomic.Int64 // the number of items that the running calls of ChangeAll could change at once
	bursts burstDetector

	mu      sync.Mutex // guards runners
	runners []*Runner
}

// targets holds the local recipients of the requests that a Door routes to this node: the Gate to the node's
// shards, and the services. Door.Open sets them.
type targets struct {
	gate     Gate
	services []any
}

// NewDoor returns a request router that is not yet open. It can send requests to other nodes, but does
// not run methods on this node until Open is called.
func NewDoor(o Options) *Door {
	if o.Cluster == nil {
		o.Cluster = singleNode{}
	}
	d := &Door{Options: o}
	d.Pacer.Pressure = d.pressureOfBacklog
	return d
}

// Open lets the Door run remote procedures ([Method] values) on this node. From then on, other nodes can call
// the procedures of the given services. A service that has a method Parts() []any also exposes the nested
// services that Parts returns.
func (d *Door) Open(gate Gate, services ...any) { d.targets.Store(&targets{gate, services}) }

// IsOpen reports whether Open has been called, so that methods can run on this node.
func (d *Door) IsOpen() bool { return d.targets.Load() != nil }

// Here is a handle that permits writes to one shard that this node leads. Valid handles come only from the
// request router, [Door]: each [Method] receives one when it runs on the shard's leader, and background work
// obtains one from [Door.Led].
type Here struct {
	door  *Door
	shard ids.Shard
	gate  Gate
}

// Led returns a write handle for background work in a shard, such as a cleanup sweep. It returns false
// if this node does not lead the shard. Changes that users request should use a Method instead.
func (d *Door) Led(shard ids.Shard) (Here, bool) {
	open := d.targets.Load()
	if open == nil || d.Leads(shard) != nil {
		return Here{}, false
	}
	if shard != ids.System && !open.gate.Leads(shard) { // the gate may not have taken over the shard yet
		return Here{}, false
	}
	return Here{d, shard, open.gate}, true
}

// Shard returns the shard to which this handle permits writes.
func (h Here) Shard() ids.Shard { return h.shard }

// errWrongShard indicates that a method tried to change data outside the shard in which it runs.
var errWrongShard = errors.New("internal error: a request that runs in one shard tried to change the data of another shard")

// Post queues an event for an endpoint (the state of one device) in the handle's shard. It does not
// wait for the event to be processed.
func (h Here) Post(id ids.Endpoint, ev endpoint.Event) error {
	if h.gate == nil || h.door.Env.Shards.Of(id) != h.shard {
		return errWrongShard
	}
	return h.gate.Post(id, ev)
}

// Do schedules f to run on the shard's goroutine, and returns without waiting for f. If f is accepted but
// later cannot be run, the callback named failed is called instead (see Gate).
func (h Here) Do(f func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects), failed func(error)) error {
	if h.gate == nil || h.shard == ids.System {
		return errWrongShard
	}
	return h.gate.Do(h.shard, f, failed)
}
