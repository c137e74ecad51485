package route

import (
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/transport/ingress"
)

// Dispatcher hands incoming datagrams to a [Router] or a [Guard]. They come from this node's sockets, or from other nodes.
type Dispatcher struct {
	Egress    *Egress
	NewRouter func() *Router
	NewGuard  func() *Guard

	links *links // of Forwarded
}

// Receiver gives each batch, which is of one socket, to a router or to a guard;
// readers run concurrently, so each call takes one of its own.
func (d *Dispatcher) Receiver() func([]ingress.In) {
	routers := sync.Pool{New: func() any { return d.NewRouter() }}
	guard := d.NewGuard()
	self := d.Egress.PathNode()
	return func(batch []ingress.In) {
		port := d.Egress.sharedPort(batch[0].Path.Listener)
		for i := range batch {
			batch[i].Path.Node, batch[i].Path.Port = self, port
			if d.Egress.Peers == nil { // no other node can have served the device while its datagram waited
				batch[i].Waited = 0
			}
		}
		if batch[0].Path.Secure() {
			guardAll(guard, batch)
			return
		}
		r := routers.Get().(*Router)
		for i := range batch {
			if batch[i].Truncated {
				r.TooLong(batch[i].Path, batch[i].Payload)
				continue
			}
			r.ReceiveAfter(batch[i].Waited, batch[i].Path, batch[i].Payload)
		}
		routers.Put(r)
	}
}

func guardAll(g *Guard, batch []ingress.In) {
	for i := range batch {
		if batch[i].Truncated {
			g.Count(intake.Truncated)
			continue
		}
		g.ReceiveAfter(batch[i].Waited, batch[i].Path, batch[i].Payload)
	}
}

// Forwarded takes what other nodes sent: for endpoints here, or for devices that
// use a socket here. It is called by one goroutine.
func (d *Dispatcher) Forwarded(_ wire.Node, batch []wire.Forward) {
	if d.links == nil {
		d.links = d.newLinks()
	}
	for i := range batch {
		f := &batch[i]
		isForDevice := f.Kind == wire.ToIngress && (f.Path.Node == d.Egress.Self || f.Path.Node == 0)
		switch {
		case isForDevice && f.Path.IsStream():
			d.Egress.sendToStream(f.Path, f.Endpoint, f.Datagram)
		case isForDevice:
			if d.Egress.told(f) {
				continue
			}
			d.links.out = append(d.links.out, ingress.Out{Path: f.Path, Payload: f.Datagram})
		case f.Kind == wire.ToIngress: // nobody sends it on: the path is stale
		default:
			d.links.take(f)
		}
	}
	d.Egress.flush(&d.links.out)
}

// links is what takes forwarded datagrams, and those that have waited. One goroutine
// uses it.
type links struct {
	router *Router
	guard  *Guard
	out    []ingress.Out
}

func (d *Dispatcher) newLinks() *links {
	return &links{router: d.NewRouter(), guard: d.NewGuard()}
}

// take brings a datagram to its endpoint.
func (l *links) take(f *wire.Forward) {
	if f.DTLS {
		l.guard.Forwarded(f)
	} else {
		l.router.Forwarded(f)
	}
}

// Waited returns the function that takes the datagrams which have waited in a [Room] for a shard that this node now
// leads. Only the room's goroutine may call that function.
func (d *Dispatcher) Waited() func(*wire.Forward) {
	var own *links
	return func(f *wire.Forward) {
		if own == nil {
			own = d.newLinks()
		}
		own.take(f)
	}
}

// PassDatagram gives a datagram to the node that leads the shard, or lets it wait until
// there is one.
func (r *Room) PassDatagram(shard ids.Shard, d *endpoint.Datagram) bool {
	f := wire.Forward{Kind: wire.ToOwner, DTLS: d.Sealed, Hops: d.Hops, Path: d.Path, Endpoint: d.Endpoint, Hinted: d.Hinted, Datagram: d.Raw()}
	if waited := time.Since(d.Arrived); waited >= NotableWait {
		f.Waited = waited
	}
	if f.Late() {
		f.Hops = 0 // it does not go in a circle: its shard has moved meanwhile
	}
	return r.Pass(shard, f)
}
