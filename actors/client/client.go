package client

import (
	"slices"
	"sync"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// Client is the state of one LwM2M client. One goroutine owns it.
type Client struct {
	endpoint  *endpoint.Endpoint
	shard     *endpoint.Shard
	id        ids.Endpoint
	env       *bootstrap.Env
	bootstrap *account // nil until it has an event

	memory endpoint.Endpoint // of endpoint
}

// spareClients holds zeroed clients, because one is loaded for each message of a sleeping device.
var spareClients = sync.Pool{New: func() any { return new(Client) }}

// Load reads a client. env is what all bootstraps of the node share.
func Load(s *endpoint.Shard, id ids.Endpoint, env *bootstrap.Env) (*Client, error) {
	c := spareClients.Get().(*Client)
	c.endpoint, c.shard, c.id, c.env = &c.memory, s, id, env
	if err := endpoint.LoadInto(c.endpoint, s, id); err != nil {
		return nil, err
	}
	return c, nil
}

// Recycle implements shell.Recyclable.
func (c *Client) Recycle() {
	c.endpoint.RecycleParts()
	*c = Client{}
	spareClients.Put(c)
}

// Handle takes one event and adds what is to be done to fx.
func (c *Client) Handle(now time.Time, ev endpoint.Event, fx *endpoint.Effects) {
	if d, ok := ev.(*endpoint.Datagram); ok && c.bootstrap == nil && !d.Path.Bootstrap() {
		c.endpoint.Handle(now, ev, fx)
		return
	}
	if c.endpoint.Transact(ev, fx, func() { c.dispatch(now, ev, fx) }); fx.Failed != nil {
		c.bootstrap = nil // it is ahead of the store
	}
}

// dispatch gives an event to the bootstrap, to the endpoint, or to both.
func (c *Client) dispatch(now time.Time, ev endpoint.Event, fx *endpoint.Effects) {
	if own, ok := ev.(*endpoint.ForTenant); ok && c.endpoint.BelongsTo(own.Tenant) {
		ev = own.Event
	}
	switch ev := ev.(type) {
	case *endpoint.Datagram:
		if ev.Path.Bootstrap() {
			c.account().datagram(now, ev, fx)
			break
		}
		c.toEndpoint(now, ev, fx)
		if c.bootstrap != nil && fx.Failed == nil {
			c.bootstrap.noteRegistration(now, fx)
		}
	case *endpoint.Establish:
		if ev.Path.Bootstrap() {
			c.account().establish(now, ev, fx)
			break
		}
		c.toEndpoint(now, ev, fx)
	case endpoint.Deadline:
		if ev.At != c.endpoint.Timer() {
			c.account().tick(now, fx) // also where it was superseded: that costs a read
		}
		c.toEndpoint(now, ev, fx)
	case endpoint.Tick:
		if c.bootstrap != nil {
			c.bootstrap.tick(now, fx)
		}
		c.toEndpoint(now, ev, fx)
	case *endpoint.ESTAnswer:
		if ev.Bootstrap {
			c.account().sendEST(now, ev, fx)
			break
		}
		c.toEndpoint(now, ev, fx)
	case *endpoint.RetireKeys:
		c.toEndpoint(now, ev, fx)
		c.account().closeRetired(now, fx)
	case *endpoint.Announce:
		c.toEndpoint(now, ev, fx)
		c.closeReplaced(now, ev, fx)
	case *endpoint.Reseal:
		c.account().reseal(now, fx)
		c.toEndpoint(now, ev, fx)
	case *endpoint.Remove, *endpoint.Release: // the endpoint deletes the record
		c.account().forget(fx)
		c.toEndpoint(now, ev, fx)
	default:
		c.toEndpoint(now, ev, fx)
	}
	if fx.Wake = c.endpoint.Wake(); c.bootstrap != nil {
		fx.Wake = timing.Earlier(fx.Wake, c.bootstrap.wake)
	}
}

// toEndpoint keeps the signpost that the bootstrap needs, too: a device may have one
// socket for both servers.
func (c *Client) toEndpoint(now time.Time, ev endpoint.Event, fx *endpoint.Effects) {
	before := len(fx.Signposts)
	c.endpoint.Handle(now, ev, fx)
	if c.bootstrap == nil || c.bootstrap.r.Sign == (wire.Sign{}) {
		return
	}
	fx.Signposts = append(fx.Signposts[:before], slices.DeleteFunc(fx.Signposts[before:], func(s endpoint.Signpost) bool {
		return s.Clear && s.Sign == c.bootstrap.r.Sign
	})...)
}

// account is the bootstrap, read where it is not in memory. Where that cannot be done
// the client cannot go on: the event is aborted, and the next event tries again.
func (c *Client) account() *account {
	if c.bootstrap == nil {
		c.bootstrap = loadAccount(c)
	}
	return c.bootstrap
}

// Owns reports whether a message with that token may be for this client.
func (c *Client) Owns(token []byte) bool {
	return c.endpoint.Owns(token) || c.bootstrap != nil && c.bootstrap.owns(token)
}

// WantsStrays reports whether the client speaks plain CoAP from that address, to the LwM2M
// server or in its last bootstrap.
func (c *Client) WantsStrays(from wire.ReturnPath) bool {
	if !from.Bootstrap() {
		return c.endpoint.WantsStrays(from)
	}
	s := c.account().session
	if s == nil {
		return false
	}
	path := s.Path()
	return !path.Secure() && path.Peer == from.Peer
}

// Busy reports state that lives in memory alone and is worth keeping.
func (c *Client) Busy() bool {
	return c.endpoint.Busy() || c.bootstrap != nil && c.bootstrap.busy()
}

// Knows reports that datagrams of the sign are the client's, as far as it can tell.
func (c *Client) Knows(sign wire.Sign) bool {
	return c.endpoint.Knows(sign) || c.account().r.Sign == sign
}

// Waiting is that of the endpoint.
func (c *Client) Waiting() bool { return c.endpoint.Waiting() }

// LastHeard is that of the endpoint.
func (c *Client) LastHeard() time.Time { return c.endpoint.LastHeard() }

// Template is that of the endpoint.
func (c *Client) Template() uint64 { return c.endpoint.Template() }

// Left is that of the endpoint.
func (c *Client) Left() { c.endpoint.Left() }
