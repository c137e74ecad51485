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

// Cluster knows who leads each shard, and reaches the other nodes. Its methods are called
// concurrently.
type Cluster interface {
	// Owner returns the node that leads a shard, as far as this node knows. If self is true, that
	// is this node. If known is false, no leader is known. It does not block.
	Owner(shard ids.Shard) (node ids.Node, self, known bool)
	// Read is a read barrier. It calls done once, from any goroutine, when the local store holds
	// everything that was committed to the shard before the call. If this node does not lead the
	// shard, done gets an error.
	Read(shard ids.Shard, done func(error))
	// Call sends a request to Door.Serve of another node. If the error has a method NotSent that
	// returns true, the request was not carried out and never will be. If it has a method Code,
	// Serve returned it. After any other error the outcome is unknown.
	Call(ctx context.Context, to ids.Node, kind byte, request []byte) ([]byte, error)
}

// singleNode is the Cluster of a node that runs alone and leads every shard.
type singleNode struct{}

func (singleNode) Owner(ids.Shard) (ids.Node, bool, bool) { return 0, true, true }
func (singleNode) Read(_ ids.Shard, done func(error))     { done(nil) }
func (singleNode) Call(context.Context, ids.Node, byte, []byte) ([]byte, error) {
	return nil, errors.New("owner: there is no other node")
}

// Gate passes changes to the shards that this node leads; actors/shell implements it. Do runs f
// on the shard's goroutine, where the replies that f adds are called too, one at a time. If Do
// accepts f but can no longer run it, it calls failed. Each time that this node gains the lead, f
// gets a new endpoint.Shard.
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
	targets atomic.Pointer[targets]
	servers [16]Server // by kind of request, except KindMethod

	mu      sync.Mutex // guards runners
	runners []*Runner
}

// targets are the gate and the services to which an open Door passes requests.
type targets struct {
	gate     Gate
	services []any
}

// NewDoor returns a closed door. It can ask other nodes, but runs no method here before Open.
func NewDoor(o Options) *Door {
	if o.Cluster == nil {
		o.Cluster = singleNode{}
	}
	return &Door{Options: o}
}

// Open lets methods run on this node. Other nodes may then call the methods of the services,
// and of those that a service lists by a method Parts() []any.
func (d *Door) Open(gate Gate, services ...any) { d.targets.Store(&targets{gate, services}) }

// IsOpen reports that Open was called.
func (d *Door) IsOpen() bool { return d.targets.Load() != nil }

// Here is the permission to write to a shard that this node leads. Only a Door hands one out: to
// a Method that runs at the leader, and through Led to background work.
type Here struct {
	door  *Door
	shard ids.Shard
	gate  Gate
}

// Led returns a Here for background work, such as a sweep, or false if this node does not lead
// the shard. A change that a user asks for should be a Method instead.
func (d *Door) Led(shard ids.Shard) (Here, bool) {
	open := d.targets.Load()
	if open == nil || d.Leads(shard) != nil {
		return Here{}, false
	}
	if shard != ids.System && !open.gate.Leads(shard) { // the gate may not have taken the shard yet
		return Here{}, false
	}
	return Here{d, shard, open.gate}, true
}

// Shard returns the shard that may be written.
func (h Here) Shard() ids.Shard { return h.shard }

// errWrongShard says that a method tried to change something outside its shard.
var errWrongShard = errors.New("owner: a change of another shard than that of its method")

// Post hands an event to an endpoint of the shard. It does not wait for the result.
func (h Here) Post(id ids.Endpoint, ev endpoint.Event) error {
	if h.gate == nil || h.door.Env.Shards.Of(id) != h.shard {
		return errWrongShard
	}
	return h.gate.Post(id, ev)
}

// Do runs f on the shard's goroutine, as Gate.Do does. It does not wait for f.
func (h Here) Do(f func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects), failed func(error)) error {
	if h.gate == nil || h.shard == ids.System {
		return errWrongShard
	}
	return h.gate.Do(h.shard, f, failed)
}
