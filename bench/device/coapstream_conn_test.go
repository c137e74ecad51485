package device

import (
	"net"
	"strings"
	"sync"
	"testing"

	"dormouse/codec/coap"
)

// peer is a connection as seen from both ends: the server's socket, and the events of the device.
type peer struct {
	*testing.T
	conn   *StreamConn
	server net.Conn
	events chan StreamEvent
}

func connect(t *testing.T) *peer {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	var goroutines sync.WaitGroup
	t.Cleanup(goroutines.Wait)
	p := &peer{T: t, events: make(chan StreamEvent, 16)}
	p.conn = OpenStream(t.Context(), StreamOptions{
		Server: listener.Addr().(*net.TCPAddr).AddrPort(), Listen: func(e StreamEvent) { p.events <- e }, Goroutines: &goroutines,
	})
	if p.server, err = listener.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.server.Close() })
	p.serverReads(coap.CSM)
	p.serverWrites(coap.Message{Code: coap.CSM})
	p.expect(StreamConnected)
	return p
}

func (p *peer) serverReads(want coap.Code) {
	p.Helper()
	if frame, err := readFrame(p.server); err != nil || frame.Code != want {
		p.Fatalf("the server read %v, %v; want %v", frame.Code, err, want)
	}
}

func (p *peer) serverWrites(m coap.Message) {
	p.Helper()
	if _, err := p.server.Write(encodeFrame(&m)); err != nil {
		p.Fatal(err)
	}
}

func (p *peer) deviceSends(m coap.Message) {
	p.Helper()
	datagram, err := m.Append(nil)
	if err != nil {
		p.Fatal(err)
	}
	p.conn.Send(datagram)
}

func (p *peer) expect(want StreamEventKind) StreamEvent {
	p.Helper()
	e := <-p.events
	if e.Kind != want {
		p.Fatalf("got the event %+v, want kind %d", e, want)
	}
	return e
}

func (p *peer) deviceReceives(wantType coap.Type, wantCode coap.Code) (messageID uint16) {
	p.Helper()
	var m coap.Message
	if err := coap.Parse(p.expect(StreamReceived).Datagram, &m); err != nil || m.Type != wantType || m.Code != wantCode {
		p.Fatalf("the device received %v %v, %v; want %v %v", m.Type, m.Code, err, wantType, wantCode)
	}
	return m.MessageID
}

func TestRetransmissionsAndEmptyMessagesAreNotWritten(t *testing.T) {
	p := connect(t)
	request := coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: 7, Token: []byte("a")}
	p.deviceSends(request)
	p.deviceSends(request)
	p.deviceSends(coap.Message{Type: coap.Acknowledgement, MessageID: 1})
	p.serverReads(coap.POST)
	p.serverWrites(coap.Message{Code: coap.Changed, Token: request.Token})
	if id := p.deviceReceives(coap.Acknowledgement, coap.Changed); id != request.MessageID {
		t.Errorf("the response has the message ID %d", id)
	}
	p.serverWrites(coap.Message{Code: coap.Ping})
	p.serverReads(coap.Pong)
}

func TestServerRequestsAndNotifications(t *testing.T) {
	p := connect(t)
	p.serverWrites(coap.Message{Code: coap.GET, Token: []byte("b")})
	p.serverWrites(coap.Message{Code: coap.GET, Token: []byte("c")})
	first := p.deviceReceives(coap.Confirmable, coap.GET)
	if second := p.deviceReceives(coap.Confirmable, coap.GET); second == first {
		t.Error("two requests have the same message ID, so the device would ignore the second")
	}
	p.deviceSends(coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 8, Token: []byte("b")})
	p.serverReads(coap.Content)
	if id := p.deviceReceives(coap.Acknowledgement, coap.Empty); id != 8 {
		t.Errorf("the acknowledgement has the message ID %d", id)
	}
}

func TestAbortEndsTheConnectionWithItsReason(t *testing.T) {
	p := connect(t)
	p.serverWrites(coap.Message{Code: coap.Abort, Payload: []byte("too long")})
	if err := p.expect(StreamClosed).Err; !strings.Contains(err.Error(), "too long") {
		t.Error(err)
	}
}

func TestStalledConnectionPingsAndDeliversNothing(t *testing.T) {
	p := connect(t)
	p.conn.Stall(1)
	p.serverWrites(coap.Message{Code: coap.GET})
	p.serverReads(coap.Ping)
	p.expect(StreamStalled)
	p.conn.Close()
	p.expect(StreamClosed)
}
