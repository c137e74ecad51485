package device

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"sync"

	"dormouse/bench/device/secure"
	"dormouse/codec/dtlsrec"
)

// Security is how the devices of a fleet speak DTLS.
type Security struct {
	secure.Credentials
	Suites      []dtlsrec.Suite // that are offered; nil: CCM8
	NoCID       bool            // no Connection ID is offered
	RebindEvery int             // a new socket after so many messages, with CID alone; 0: never

	Certificates *secure.Certificates // in place of pre-shared keys; nil: none

	// Resume makes each handshake offer to resume the device's previous session.
	Resume bool
	// ReconnectOnWake makes a device in queue mode use a new port and a new handshake at each wake-up.
	ReconnectOnWake bool
}

const (
	// maxShakes are under way at the same time, and take 60 kB each; others wait.
	maxShakes = 64
	// shakeQueue is how many datagrams may wait for a handshake; more are lost.
	shakeQueue = 16
)

// guard makes sessions and sockets for the devices of a fleet.
type guard struct {
	security *Security // nil: no DTLS, but where a bootstrap server says so
	readers  *sync.WaitGroup
	listen   func(Event)

	ctx    context.Context
	cancel context.CancelFunc
	slots  chan struct{}
	shakes sync.WaitGroup
}

func newGuard(s *Security, readers *sync.WaitGroup, listen func(Event)) *guard {
	ctx, cancel := context.WithCancel(context.Background())
	return &guard{
		security: s, readers: readers, listen: listen,
		ctx: ctx, cancel: cancel, slots: make(chan struct{}, maxShakes),
	}
}

// close ends the handshakes under way.
func (g *guard) close() {
	g.cancel()
	g.shakes.Wait()
}

// keyOf is what a device makes its handshakes with.
func (g *guard) keyOf(m *member) (o secure.Options, err error) {
	if g.security != nil {
		c := g.security.Of(m.client.Endpoint())
		o = secure.Options{Identity: c.Identity, Key: c.Key, Suites: g.security.Suites, NoCID: g.security.NoCID}
	}
	if m.contact != (Contact{}) {
		o.Identity, o.Key = m.contact.Identity, m.contact.Key()
	}
	if m.contact.certified.on || m.contact == (Contact{}) && g.security != nil && g.security.Certificates != nil {
		o.Identity = m.client.Endpoint() // for errors
		err = g.useCertificate(&o, o.Identity, m.contact)
	}
	return o, err
}

// shake makes a session for a device, and tells its worker how that ended. The
// socket stays until then.
func (g *guard) shake(m *member) {
	in, conn, contact := make(chan []byte, shakeQueue), m.conn, m.contact
	m.shaking = in
	o, err := g.keyOf(m)
	previous := m.line.resumable
	o.Resume = &previous
	g.shakes.Go(func() {
		a := arrival{member: m, with: contact, err: err}
		select {
		case g.slots <- struct{}{}:
			ctx, cancel := context.WithTimeout(g.ctx, secure.HandshakeTime)
			if a.err == nil {
				a.made, a.err = g.handshake(ctx, conn, in, o)
			}
			cancel()
			<-g.slots
		case <-g.ctx.Done():
			a.err = g.ctx.Err()
		}
		select {
		case m.worker.in <- a:
		case <-m.worker.stopped:
		}
	})
}

// move gives a device another socket to its server, and so another port. What comes to the old
// one is lost. It stays where there is none to be had.
func (g *guard) move(m *member) {
	if g.dial(m, m.conn.RemoteAddr().(*net.UDPAddr)) == nil {
		m.line.sent = 0
		g.tell(m, Rebound, "")
	}
}

// dial gives a device a new socket in the place of the old one.
func (g *guard) dial(m *member, to *net.UDPAddr) error {
	conn, err := net.DialUDP("udp", nil, to)
	if err != nil {
		return fmt.Errorf("device: cannot open a socket to %s: %w", to, err)
	}
	old := m.conn
	m.conn = conn
	_ = old.Close() // ends its reader
	g.readers.Go(func() { m.read(conn, m.worker.in) })
	return nil
}

// follow lets a device speak to the server that it has turned to. Where that cannot be
// found the device hears nothing, and comes back to its bootstrap server.
func (g *guard) follow(m *member) {
	if m.line != nil {
		m.write(m.line.close())
	}
	m.contact, m.line, m.shaking = m.client.Contact(), nil, nil
	to, err := serverOf(m.contact.URI)
	if err == nil {
		err = g.dial(m, to)
	}
	if err != nil {
		g.tell(m, Lost, err.Error())
	}
	if m.contact.key != "" || m.contact.certified.on {
		m.line = &line{}
	}
}

// serverOf is the address in the URI of a server.
func serverOf(uri string) (*net.UDPAddr, error) {
	u, err := url.Parse(uri)
	if err != nil {
		return nil, fmt.Errorf("device: cannot use the server URI %q: %w", uri, err)
	}
	port, known := map[string]string{"coap": "5683", "coaps": "5684"}[u.Scheme]
	if !known || u.Hostname() == "" {
		return nil, fmt.Errorf("device: %q is not a valid server URI: it must have the form coap://HOST:PORT or coaps://HOST:PORT", uri)
	}
	return net.ResolveUDPAddr("udp", net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)))
}

func (g *guard) tell(m *member, kind EventKind, what string) {
	g.listen(Event{Kind: kind, Endpoint: m.client.Endpoint(), Path: what})
}

// pass takes a datagram or the end of a handshake for a device with DTLS, and
// returns the messages in it.
func (g *guard) pass(m *member, a arrival) (messages [][]byte) {
	switch {
	case a.buffer == nil:
		g.settle(m, a)
	case m.shaking != nil:
		select {
		case m.shaking <- bytes.Clone(a.buffer[:a.n]):
		default:
		}
	case m.line.link != nil && m.line.link.NeedsLastFlight(a.buffer[:a.n]):
		m.write([][]byte{m.line.link.LastFlight()})
	default:
		var reused int
		messages, reused = m.line.open(a.buffer[:a.n])
		for range reused {
			g.tell(m, NonceReused, "")
		}
	}
	return messages
}

// settle ends a handshake.
func (g *guard) settle(m *member, a arrival) {
	if a.with != m.contact {
		return // the device has turned to another server
	}
	m.shaking, m.line.resumable = nil, a.made.Session
	switch {
	case a.err != nil:
		g.tell(m, ShakeFailed, a.err.Error())
	case a.made.Resumed:
		g.tell(m, Resumed, "")
	default:
		g.tell(m, Shaken, fmt.Sprintf("%v, %d bytes of Connection ID", a.made.Link.Suite(), len(a.made.Link.CID())))
	}
	m.write(m.line.made(a.made.Link))
}

// send sends messages of a device, or has them wait for a session.
func (g *guard) send(m *member, messages [][]byte) {
	if n := m.client.Counters().Unheard; n != m.unheard {
		m.unheard = n
		m.line.silent()
	}
	if len(messages) > 0 && m.line.moves() {
		g.move(m)
	}
	datagrams, shake := m.line.seal(messages)
	if shake {
		g.shake(m)
	}
	m.write(datagrams)
}
