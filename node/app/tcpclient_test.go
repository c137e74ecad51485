package app_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/internal/util/pemfile"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// withTCP adds listeners for TCP and TLS to a node's settings.
func withTCP(c config.Config) config.Config {
	c.TCP.CoAP, c.TCP.CoAPS = []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	return c
}

func (n node) dialTCP(t *testing.T) net.Conn {
	t.Helper()
	conn := must[net.Conn](t)(net.Dial("tcp", n.CoAPOverTCP()[0].String()))
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// dialTLS makes a handshake with a device's certificate, and checks that the node has the LwM2M server's.
func (n node) dialTLS(t *testing.T, p *pkitest.Pair) net.Conn {
	t.Helper()
	conn := must[*tls.Conn](t)(tls.Dial("tcp", n.CoAPOverTLS()[0].String(), &tls.Config{
		Certificates:       []tls.Certificate{{Certificate: [][]byte{p.Raw}, PrivateKey: p.Key}},
		InsecureSkipVerify: true, // the certificate is compared below
	}))
	t.Cleanup(func() { _ = conn.Close() })
	file := sendJSON(t, n.api, http.StatusOK, "GET", pki.ServerCertificatesPath+"/lwm2m/files/certificate.der", nil)
	if !conn.ConnectionState().PeerCertificates[0].Equal(must[[]*x509.Certificate](t)(pemfile.Certificates(file))[0]) {
		t.Fatal("the node has presented another certificate than that of the LwM2M server")
	}
	return conn
}

// addCertified adds a device with the security mode X509, and returns its certificate.
func addCertified(t *testing.T, api *apptest.API, ca *pkitest.Pair, name string, o ...pkitest.Option) *pkitest.Pair {
	t.Helper()
	sendJSON(t, api, http.StatusCreated, "POST", registrations, map[string]string{"endpointId": name, "securityMode": "X509"})
	return ca.Issue(name, o...)
}

func readFrame(r *bufio.Reader) (coap.Frame, error) {
	prefix, err := r.Peek(1)
	if err == nil {
		prefix, err = r.Peek(coap.FramePrefixLen(prefix[0]))
	}
	if err != nil {
		return coap.Frame{}, err
	}
	length, err := coap.FrameLen(prefix)
	if err != nil {
		return coap.Frame{}, err
	}
	data := make([]byte, length)
	if _, err := io.ReadFull(r, data); err != nil {
		return coap.Frame{}, err
	}
	return coap.ParseFrame(data)
}

// tcpAdapter lets any test device that speaks UDP use a TCP or TLS connection. The device sends its datagrams to the
// adapter's address. The adapter writes each message to the connection once, whatever the device repeats, and gives each
// request of the server a new message ID. A request that the server writes twice is therefore carried out twice.
type tcpAdapter struct {
	socket  *net.UDPConn
	address netip.AddrPort

	mu         sync.Mutex
	current    *adaptedConnection
	device     netip.AddrPort
	isWritten  map[uint16]bool   // by the message IDs of the device's confirmable messages
	requestIDs map[string]uint16 // of the device's unanswered requests, by token
	lastID     uint16
}

// adaptedConnection is one connection of a tcpAdapter.
type adaptedConnection struct {
	net.Conn
	observations atomic.Int32  // how many Observe requests the device has accepted
	closed       chan struct{} // closed when the connection has ended
	diagnostic   string        // of the server's Abort; read it only after the end
}

func newTCPAdapter(t *testing.T, conn net.Conn) *tcpAdapter {
	socket := must[*net.UDPConn](t)(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	t.Cleanup(func() { _ = socket.Close() })
	a := &tcpAdapter{
		socket: socket, address: socket.LocalAddr().(*net.UDPAddr).AddrPort(),
		isWritten: map[uint16]bool{}, requestIDs: map[string]uint16{},
	}
	a.use(conn)
	go a.readDatagrams()
	return a
}

// use sends the device's further messages over conn. It leaves the previous connection open.
func (a *tcpAdapter) use(conn net.Conn) *adaptedConnection {
	c := &adaptedConnection{Conn: conn, closed: make(chan struct{})}
	c.writeFrame(&coap.Message{Code: coap.CSM})
	a.mu.Lock()
	defer a.mu.Unlock()
	a.current = c
	go a.readFrames(c)
	return c
}

func (c *adaptedConnection) writeFrame(m *coap.Message) {
	frame, _ := m.AppendFrame(nil)
	_, _ = c.Write(frame) // the reader notices the end of the connection
}

func (a *tcpAdapter) readDatagrams() {
	buffer := make([]byte, 2048)
	for {
		n, from, err := a.socket.ReadFromUDPAddrPort(buffer)
		if err != nil {
			return
		}
		var m coap.Message
		if coap.Parse(buffer[:n], &m) == nil && m.Code != coap.Empty {
			a.fromDevice(from, &m)
		}
	}
}

func (a *tcpAdapter) fromDevice(from netip.AddrPort, m *coap.Message) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.device = from
	if m.Type == coap.Confirmable {
		if a.isWritten[m.MessageID] {
			return
		}
		a.isWritten[m.MessageID] = true
		if m.Code.IsRequest() {
			a.requestIDs[string(m.Token)] = m.MessageID
		} else {
			_, _ = a.socket.WriteToUDPAddrPort(coap.Frame{}.AppendDatagram(nil, coap.Acknowledgement, m.MessageID), from)
		}
	}
	a.current.writeFrame(m)
	if _, isObserved := m.Observe(); isObserved && m.Type == coap.Acknowledgement {
		a.current.observations.Add(1)
	}
}

func (a *tcpAdapter) readFrames(c *adaptedConnection) {
	defer close(c.closed)
	for r := bufio.NewReader(c); ; {
		frame, err := readFrame(r)
		switch {
		case err != nil:
			return
		case frame.Code == coap.Abort:
			signal, _ := frame.Signal()
			c.diagnostic = string(signal.Diagnostic)
		case !frame.Code.IsSignal():
			a.toDevice(frame)
		}
	}
}

func (a *tcpAdapter) toDevice(frame coap.Frame) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lastID++
	kind, id := coap.Confirmable, a.lastID
	if requestID, isAwaited := a.requestIDs[string(frame.Token)]; isAwaited && frame.Code.IsResponse() {
		kind, id = coap.Acknowledgement, requestID
		delete(a.requestIDs, string(frame.Token))
	}
	_, _ = a.socket.WriteToUDPAddrPort(frame.AppendDatagram(nil, kind, id), a.device)
}

// awaitObservation waits until the device has accepted an Observe request over this connection.
func (c *adaptedConnection) awaitObservation(t *testing.T) {
	t.Helper()
	if !pollFor(func() bool { return c.observations.Load() > 0 }) {
		t.Fatal("the server observes nothing over the connection")
	}
}

// wantAbort waits until the server has closed the connection, and checks the diagnostic text of its Abort.
func (c *adaptedConnection) wantAbort(t *testing.T, text string) {
	t.Helper()
	select {
	case <-c.closed:
	case <-time.After(time.Minute):
		t.Fatalf("the connection is still open, want an Abort with %q", text)
	}
	if !strings.Contains(c.diagnostic, text) {
		t.Errorf("the Abort says %q, want %q", c.diagnostic, text)
	}
}

// awaitRefusal waits until the list of rejected devices has an entry of a cause at a listener, with text in its reason.
func (n node) awaitRefusal(t *testing.T, cause, listener, text string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		_, all := refusals(t, n.api)
		for _, r := range all.List {
			if r.Cause == cause && r.Listener == listener && strings.Contains(r.Reason, text) {
				return nil
			}
		}
		return fmt.Errorf("no rejection has the cause %s at %s with %q: %+v", cause, listener, text, all.List)
	}))
}
