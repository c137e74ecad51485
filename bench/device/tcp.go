package device

import (
	"crypto/tls"
	"errors"
	"net/netip"
	"strings"
	"time"

	"dormouse/internal/util/timing"
)

// The schemes of CoAP over TCP and TLS (RFC 8323 section 8).
const (
	tcpScheme = "coap+tcp://"
	tlsScheme = "coaps+tcp://"
)

// reconnectDelay is how long a registered device waits after it has lost its connection, before it sends an Update.
const reconnectDelay = time.Second

// UsesTCP reports whether the scheme of Address selects CoAP over TCP or TLS.
func (o *FleetOptions) UsesTCP() bool {
	return strings.HasPrefix(o.Address, tcpScheme) || strings.HasPrefix(o.Address, tlsScheme)
}

// checkTCP rejects options that do not fit the scheme of Address.
func (o *FleetOptions) checkTCP() error {
	s := o.Security
	switch isTLS := strings.HasPrefix(o.Address, tlsScheme); {
	case !o.UsesTCP():
	case o.Bootstrap != "":
		return errors.New("device: simulated devices on TCP cannot use a bootstrap server")
	case isTLS && (s == nil || s.Certificates == nil):
		return errors.New("device: coaps+tcp:// requires certificates, and does not work with pre-shared keys")
	case !isTLS && s != nil:
		return errors.New("device: coap+tcp:// is unencrypted: to use certificates, specify coaps+tcp://")
	case isTLS && (s.Resume || s.ReconnectOnWake || s.RebindEvery > 0):
		return errors.New("device: only devices on DTLS can resume sessions, reconnect when they wake up, or change their address")
	}
	return nil
}

// tcpLine is the place of a device's TCP connection.
type tcpLine struct {
	server      netip.AddrPort
	conn        *StreamConn // nil until the device has something to send
	isConnected bool
}

// sendOverTCP sends messages of a device, and connects first if necessary.
func (g *guard) sendOverTCP(m *member, messages [][]byte) {
	if unheard := m.client.Counters().Unheard; unheard != m.unheard {
		m.unheard = unheard
		g.disconnect(m, "the server did not respond to a request")
	}
	for _, message := range messages {
		if m.tcp.conn == nil {
			m.tcp.conn = g.connect(m)
		}
		m.tcp.conn.Send(message)
	}
}

func (g *guard) connect(m *member) *StreamConn {
	o := StreamOptions{Server: m.tcp.server, Goroutines: g.readers, Listen: func(e StreamEvent) {
		select {
		case m.worker.in <- arrival{member: m, event: &e}:
		case <-m.worker.stopped:
		}
	}}
	if g.security != nil {
		endpoint := m.client.Endpoint()
		o.TLS = func() (*tls.Config, error) { return g.security.Certificates.TLSConfig(endpoint) }
	}
	return OpenStream(g.ctx, o)
}

// takeTCPEvent handles an event of a device's connection, and returns the messages that the device sends in response.
func (g *guard) takeTCPEvent(m *member, e *StreamEvent) [][]byte {
	switch {
	case e.Conn != m.tcp.conn: // the device has given up that connection
	case e.Kind == StreamReceived:
		return m.client.Handle(time.Now(), e.Datagram)
	case e.Kind == StreamConnected:
		m.tcp.isConnected = true
		g.tell(m, Connected, "")
	case e.Kind == StreamClosed:
		g.disconnect(m, e.Err.Error())
	}
	return nil
}

// disconnect gives up a device's connection, if it has one.
func (g *guard) disconnect(m *member, why string) {
	if m.tcp.conn == nil {
		return
	}
	m.tcp.conn.Close()
	if m.tcp.isConnected {
		m.client.connectionLost(time.Now())
		g.tell(m, Disconnected, why)
	} else {
		g.tell(m, ConnectFailed, why)
	}
	m.tcp.conn = nil
	m.tcp.isConnected = false
}

// connectionLost ends the device's observations (RFC 8323 section 7), and schedules the Update with which a registered
// device reconnects.
func (c *Client) connectionLost(now time.Time) {
	c.watches = nil
	c.notice = nil
	c.eachObserved(func() { c.watches = nil })
	if c.phase == registered {
		c.at = timing.Earlier(c.at, now.Add(reconnectDelay))
	}
}
