package conn

import (
	"bytes"
	"net/netip"
	"testing"
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// server is the smallest host of a plain connection. It answers each new request with 2.04.
type server struct {
	Host // a plain connection calls none of the other methods

	conn    Conn
	path    wire.ReturnPath
	message coap.Message
	handled int
	fx      agenda.Effects
}

// startServer returns a server that has loaded the stored responses.
func startServer(t *testing.T, responses []byte) *server {
	s := new(server)
	s.conn = Conn{State: new(State), Scratch: new(Scratch), Host: s, Record: Record{
		Path: new(wire.ReturnPath), MessageID: new(uint16), Session: new([]byte), Secret: new([]byte),
	}}
	err := s.conn.Load(responses)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *server) TraceSent(wire.ReturnPath, []byte, *agenda.Effects) {}

func (s *server) Deliver(now time.Time, _ any, r Received, fx *agenda.Effects) {
	isDuplicate, _ := s.conn.AnswerDuplicate(now, s.path, &s.message, &r, fx)
	if !isDuplicate {
		s.handled++
		s.conn.Respond(now, s.path, &s.message, r, exchange.Answer{Code: coap.Changed, Format: lwm2m.FormatNone}, fx)
		if isSend := len(s.message.Payload) > 0; isSend {
			s.conn.ProtectLastResponse()
		}
	}
}

// request is a confirmable POST from a port of the device, some time after the first one.
type request struct {
	port    uint16
	id      uint16
	payload []byte
	after   time.Duration
}

var start = time.Unix(1_700_000_000, 0)

func (s *server) receive(r request) Outcome {
	s.fx.Reset()
	s.path.Peer = netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, 1}), r.port)
	s.message = coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: r.id, Payload: r.payload}
	return s.conn.Receive(start.Add(r.after), Datagram{Path: &s.path, Message: &s.message}, &s.fx)
}

func TestDuplicatesAreRecognisedAlsoAfterARestart(t *testing.T) {
	for name, c := range map[string]struct {
		second      request
		isDuplicate bool
	}{
		"the same message":   {request{id: 7, after: 246 * time.Second}, true},
		"too late":           {request{id: 7, after: 247 * time.Second}, false},
		"another message ID": {request{id: 8}, false},
		"another payload":    {request{id: 7, payload: []byte("x")}, false},
		"another sender":     {request{id: 7, port: 1}, false},
	} {
		first := startServer(t, nil)
		first.receive(request{id: 7})
		response := bytes.Clone(first.fx.Sends[0].Payload)
		restarted := startServer(t, first.conn.AppendResponses(nil, start))
		for _, s := range []*server{first, restarted} {
			s.handled = 0
			s.receive(c.second)
			if (s.handled == 0) != c.isDuplicate || c.isDuplicate && !bytes.Equal(s.fx.Sends[0].Payload, response) {
				t.Errorf("%s, restarted %v: handled %d times, sent %v", name, s == restarted, s.handled, s.fx.Sends)
			}
		}
	}
}

func TestWhichResponsesAreStored(t *testing.T) {
	send := func(id uint16, second time.Duration) request {
		return request{id: id, payload: []byte("21.5"), after: second * time.Second}
	}
	update := func(id uint16, second time.Duration) request { return request{id: id, after: second * time.Second} }
	var longBurst []request
	for id := range uint16(exchange.MaxAnswers + 1) {
		longBurst = append(longBurst, send(id, 0))
	}
	for name, c := range map[string]struct {
		requests []request
		stored   int
	}{
		"a burst of Sends":             {[]request{send(1, 0), send(2, 0), send(3, 0), send(4, 0)}, 4},
		"Updates that overtake a Send": {[]request{update(1, 0), send(2, 0), update(3, 1), update(4, 10)}, 3},
		"a later Send after a burst":   {[]request{send(1, 0), send(2, 0), send(3, 0), send(4, 200)}, 4},
		"a burst that has expired":     {[]request{send(1, 0), send(2, 0), send(3, 0), send(4, 247)}, 1},
		"a burst beyond the limit":     {longBurst, exchange.MaxAnswers},
		"a burst of Updates":           {[]request{update(1, 0), update(2, 0), update(3, 0)}, 2},
		"one Send among the newest":    {[]request{update(1, 0), send(2, 0), update(3, 0)}, 2},
		"Sends with pauses":            {[]request{send(1, 0), send(2, 6), send(3, 12), send(4, 18)}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			first, end := startServer(t, nil), c.requests[len(c.requests)-1].after
			for _, r := range c.requests {
				first.receive(r)
			}
			// The second restart shows that loaded responses are stored again.
			restarted := startServer(t, first.conn.AppendResponses(nil, start.Add(end)))
			restarted = startServer(t, restarted.conn.AppendResponses(nil, start.Add(end)))
			if n := restarted.conn.KeptResponses(); n != c.stored {
				t.Fatalf("%d responses are stored, want %d", n, c.stored)
			}
			for _, r := range c.requests[len(c.requests)-c.stored:] {
				r.after = end
				restarted.receive(r)
			}
			if restarted.handled != 0 {
				t.Errorf("%d retransmissions were handled again", restarted.handled)
			}
		})
	}
}

func TestPlainMessageIsNotDeliveredForADeviceWithCredentials(t *testing.T) {
	s := startServer(t, nil)
	s.conn.Record.HasCredentials = true
	outcome := s.receive(request{id: 7})
	if outcome != Unprotected || s.handled != 0 {
		t.Errorf("outcome %d, handled %d times", outcome, s.handled)
	}
}

func TestSelectingAChannelDoesNotAllocate(t *testing.T) {
	s := startServer(t, nil)
	allocations := testing.AllocsPerRun(10, func() {
		for _, hasCredentials := range []bool{true, false} {
			s.conn.Record.HasCredentials = hasCredentials
			if s.conn.Traits().Authenticated != hasCredentials {
				t.Errorf("wrong channel for HasCredentials = %v", hasCredentials)
			}
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}
