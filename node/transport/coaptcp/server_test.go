package coaptcp

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// serverRig runs a Server on a simulated clock, with pipes in place of sockets. Its endpoints accept every request.
type serverRig struct {
	*Server
	faults chan Fault
}

func withServer(t *testing.T, maxConnections int, test func(t *testing.T, s *serverRig)) {
	synctest.Test(t, func(t *testing.T) {
		s := &serverRig{faults: make(chan Fault, 8)}
		var err error
		s.Server, err = Listen(Options{
			Key: testKey, MaxConnections: maxConnections, Forward: s.respond,
			AwaitTurn: func(context.Context) error { return nil },
			Faulted:   func(_ wire.ReturnPath, f Fault) { s.faults <- f },
			Rejected:  func(wire.ReturnPath, *coap.Message, intake.Fault) {},
		})
		if err != nil {
			t.Fatal(err)
		}
		test(t, s)
		s.Close()
		if n := s.Connections(); n != 0 {
			t.Errorf("%d connections are left", n)
		}
	})
}

func (s *serverRig) respond(path wire.ReturnPath, to ids.Endpoint, datagram []byte, _ time.Duration) {
	var m coap.Message
	if coap.Parse(datagram, &m) == nil && m.Code.IsRequest() {
		ack, _ := (&coap.Message{Type: coap.Acknowledgement, Code: coap.Created, MessageID: m.MessageID}).Append(nil)
		s.Send(path, to, ack)
	}
}

func (s *serverRig) connect(listener uint8) net.Conn {
	client, server := net.Pipe()
	go s.admit(server, wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:1"), Listener: listener})
	synctest.Wait()
	return client
}

func (s *serverRig) connectAs(t *testing.T, name string) net.Conn {
	t.Helper()
	c := s.connect(0)
	expect(t, c, coap.CSM)
	frame, _ := register(name).AppendFrame(nil)
	_, _ = c.Write(frame)
	expect(t, c, coap.Created)
	return c
}

// expect reads one frame, checks its code, and returns its options and payload.
func expect(t *testing.T, c net.Conn, want coap.Code) string {
	t.Helper()
	var data []byte
	for {
		if frame, err := coap.ParseFrame(data); err == nil {
			if frame.Code != want {
				t.Fatalf("got %s %q, want %s", frame.Code, frame.Body, want)
			}
			return string(frame.Body)
		}
		data = append(data, 0)
		if _, err := io.ReadFull(c, data[len(data)-1:]); err != nil {
			t.Fatalf("want %s: %v", want, err)
		}
	}
}

func (s *serverRig) wantFault(t *testing.T, kind FaultKind, why string) {
	t.Helper()
	if f := <-s.faults; f.Kind != kind || !strings.Contains(f.Why, why) {
		t.Errorf("got the fault %s %q, want %s %q", f.Kind, f.Why, kind, why)
	}
}

func TestUnacceptableFrames(t *testing.T) {
	for name, c := range map[string]struct {
		sent string
		kind FaultKind
		why  string
	}{
		"one byte too long": {"\xe0\x03\x70", BadFrame, "1153 bytes"},
		"four gigabytes":    {"\xf0\xff\xff\xff\xff", BadFrame, "at most 1152"},
		"long token":        {"\x0f", BadFrame, "the token has 15 bytes"},
		"TLS":               {"\x16\x03\x01\x00\xf0\x01\x00\x00\xec", BadFrame, "without TLS"},
		"incomplete":        {"\x20\x02\xb1", Stalled, "30 seconds"},
	} {
		t.Run(name, func(t *testing.T) {
			withServer(t, 1, func(t *testing.T, s *serverRig) {
				client := s.connect(0)
				expect(t, client, coap.CSM)
				_, _ = client.Write([]byte(c.sent))
				if told := expect(t, client, coap.Abort); !strings.Contains(told, c.why) {
					t.Errorf("the client was told %q", told)
				}
				s.wantFault(t, c.kind, c.why)
			})
		})
	}
}

func TestAClientThatDoesNotReadAffectsNoOther(t *testing.T) {
	for name, pings := range map[string]int{"few frames": 1, "a full buffer": maxUnwritten} {
		t.Run(name, func(t *testing.T) {
			withServer(t, 2, func(t *testing.T, s *serverRig) {
				deaf, start := s.connectAs(t, "meter"), time.Now()
				go func() { _, _ = deaf.Write([]byte(strings.Repeat("\x00\xe2", pings))) }()
				synctest.Wait()
				s.connectAs(t, "other")
				if waited := time.Since(start); waited > 0 {
					t.Errorf("the other client has waited for %s", waited)
				}
				s.wantFault(t, Stalled, "does not read")
			})
		})
	}
}

func TestABurstOfPingsIsAnsweredInFull(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		device := s.connectAs(t, "meter")
		go func() { _, _ = device.Write([]byte(strings.Repeat("\x00\xe2", maxUnwritten))) }()
		synctest.Wait()
		for range maxUnwritten {
			expect(t, device, coap.Pong)
		}
	})
}

func TestFloodsOfPingsShareOneRate(t *testing.T) {
	const flooders, turnsEach = 5, 20
	withServer(t, flooders+1, func(t *testing.T, s *serverRig) {
		device, start := s.connectAs(t, "meter"), time.Now()
		var floods sync.WaitGroup
		for range flooders {
			flooder := s.connectAs(t, "flooder")
			go func() { _, _ = io.Copy(io.Discard, flooder) }()
			floods.Go(func() { _, _ = flooder.Write([]byte(strings.Repeat("\x00\xe2", turnsEach*framesPerTurn+1))) })
		}
		synctest.Wait()

		// A device neither waits for a turn with a few Pings, nor with any number of requests.
		_, _ = device.Write([]byte{0, byte(coap.Ping)})
		expect(t, device, coap.Pong)
		frame, _ := register("meter").AppendFrame(nil)
		for range 2 * framesPerTurn {
			_, _ = device.Write(frame)
			expect(t, device, coap.Created)
		}
		if waited := time.Since(start); waited > 0 {
			t.Errorf("the device has waited for %s", waited)
		}

		floods.Wait()
		if took, want := time.Since(start), flooders*turnsEach*turnInterval; took != want {
			t.Errorf("the floods took %s, want %s", took, want)
		}
	})
}

func TestAStoppingNodeReadsWithoutTurns(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		device := s.connectAs(t, "meter")
		go func() { _, _ = io.Copy(io.Discard, device) }()
		pings := []byte(strings.Repeat("\x00\xe2", framesPerTurn))
		_, _ = device.Write(pings)
		synctest.Wait()

		// The device may have more to deliver, so the server goes on reading, although a pipe has no buffer.
		go s.Close()
		synctest.Wait()
		start := time.Now()
		_, err := device.Write(bytes.Repeat(pings, 10))
		if waited := time.Since(start); err != nil || waited > 0 {
			t.Errorf("the device has waited for %s: %v", waited, err)
		}
	})
}

func TestPingsThatKeepAConnectionAliveNeedNoTurn(t *testing.T) {
	var frames localFrames
	for i := range 10 * framesPerTurn {
		if frames.add(time.Unix(int64(i), 0)) {
			t.Fatalf("Ping %d needs a turn", i)
		}
	}
}

func TestASilentClientGivesWayToADevice(t *testing.T) {
	withServer(t, 2, func(t *testing.T, s *serverRig) {
		device, silent := s.connectAs(t, "meter"), s.connect(0)
		expect(t, silent, coap.CSM)
		surplus := s.connect(0)
		expect(t, surplus, coap.CSM)
		expect(t, surplus, coap.Abort)
		s.wantFault(t, TooManyConnections, "limit of 2")

		<-time.After(evictAfter)
		s.connectAs(t, "other")
		if _, err := silent.Read(make([]byte, 1)); err != io.EOF {
			t.Errorf("the silent client got %v", err)
		}
		_, _ = device.Write([]byte{0, byte(coap.Ping)})
		expect(t, device, coap.Pong)
	})
}

func TestASilentTLSClientTimesOut(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		s.connect(wire.SecureListener)
		s.wantFault(t, BadHandshake, "one minute")
	})
}

func TestAStoppingNodeReleasesItsDevices(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		device := s.connectAs(t, "meter")
		go s.Close()
		expect(t, device, coap.Release)
	})
}

func TestOnlyResponsesMayExceedTheAnnouncedLength(t *testing.T) {
	for _, c := range []struct {
		code, want coap.Code
		payload    int
	}{{coap.Content, coap.Pong, 16000}, {coap.Content, coap.Abort, maxResponseFrame}, {coap.POST, coap.Abort, maxFrame}} {
		withServer(t, 1, func(t *testing.T, s *serverRig) {
			client := s.connectAs(t, "meter")
			frame, _ := (&coap.Message{Code: c.code, Token: []byte("a"), Payload: make([]byte, c.payload)}).AppendFrame(nil)
			go func() { _, _ = client.Write(append(frame, 0, byte(coap.Ping))) }()
			expect(t, client, c.want)
		})
	}
}

// TLS 1.3 answers a KeyUpdate by writing to the socket while it reads. Go's client cannot send a KeyUpdate.
func TestAnIdleSocketCanBeWrittenTo(t *testing.T) {
	withServer(t, 1, func(t *testing.T, s *serverRig) {
		client, socket := net.Pipe()
		go func() { _, _ = io.Copy(io.Discard, client) }()
		s.admit(socket, wire.ReturnPath{})
		<-time.After(2 * writeTimeout) // on the simulated clock
		if _, err := socket.Write([]byte{0}); err != nil {
			t.Error(err)
		}
	})
}
