package coaptcp

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
)

var (
	testKey      = ids.Key{1}
	meter, other = testKey.Endpoint("meter"), testKey.Endpoint("other")
)

// relayRig plays both the device and the endpoints of a relay, on a simulated clock.
type relayRig struct {
	t     *testing.T
	relay *relay
	now   time.Time
	out   output
	// forwarded is the last message that the relay has sent to an endpoint.
	forwarded coap.Message
}

func newRelayRig(t *testing.T) *relayRig {
	r := &relayRig{t: t, now: time.Unix(1_800_000_000, 0)}
	r.relay = newRelay(r.now, testKey, 5*time.Minute, 0, &r.out)
	r.want("device 7.01")
	return r
}

// registeredRig returns a relay over which the device "meter" has registered.
func registeredRig(t *testing.T) *relayRig {
	r := newRelayRig(t)
	r.device(register("meter"))
	r.want("meter CON 0.02")
	r.acknowledge(coap.Created)
	r.want("device 2.01")
	return r
}

func request(code coap.Code, path string) *coap.Message {
	m := &coap.Message{Code: code, Token: []byte(path)[:min(len(path), 8)]}
	m.AddPath(path)
	return m
}

func register(name string) *coap.Message {
	m := request(coap.POST, "rd")
	m.AddString(coap.OptUriQuery, "ep="+name)
	return m
}

func notification(token string) *coap.Message {
	m := &coap.Message{Code: coap.Content, Token: []byte(token)}
	m.Add(coap.OptObserve, nil)
	return m
}

func (r *relayRig) device(m *coap.Message) {
	frame, _ := m.AppendFrame(nil)
	r.relay.fromDevice(r.now, frame, &r.out)
}

func (r *relayRig) endpoint(sender ids.Endpoint, m *coap.Message) {
	datagram, _ := m.Append(nil)
	r.relay.fromEndpoint(r.now, sender, datagram, &r.out)
}

func (r *relayRig) acknowledge(code coap.Code) {
	r.endpoint(meter, &coap.Message{Type: coap.Acknowledgement, Code: code, MessageID: r.forwarded.MessageID})
}

func (r *relayRig) pass(d time.Duration) {
	end := r.now.Add(d)
	for at := r.relay.deadline(); !at.IsZero() && !at.After(end); at = r.relay.deadline() {
		r.now = at
		r.relay.tick(at, &r.out)
	}
	r.now = end
}

// want checks the output since the last call: first the frames for the device, then the datagrams for endpoints. It
// returns the last frame as a message.
func (r *relayRig) want(lines ...string) (written coap.Message) {
	r.t.Helper()
	var got []string
	for rest := r.out.frames; len(rest) > 0; {
		length, _ := coap.FrameLen(rest)
		frame, _ := coap.ParseFrame(rest[:length])
		_ = coap.Parse(frame.AppendDatagram(nil, coap.NonConfirmable, 0), &written)
		got, rest = append(got, "device "+frame.Code.String()), rest[length:]
	}
	for _, f := range r.out.forwards {
		var m coap.Message
		_ = coap.Parse(f.datagram, &m)
		name := map[ids.Endpoint]string{meter: "meter", other: "other"}[f.to]
		got = append(got, fmt.Sprint(name, " ", m.Type, " ", m.Code))
		if m.Type == coap.Confirmable && m.Code != coap.Empty || m.Code.IsResponse() {
			r.forwarded = m
		}
	}
	r.out = output{}
	if !slices.Equal(got, lines) {
		r.t.Fatalf("got %q, want %q", got, lines)
	}
	return written
}

func TestMessagesAreForwardedOneAtATimeUntilAcknowledged(t *testing.T) {
	r := newRelayRig(t)
	r.device(register("meter"))
	r.device(request(coap.POST, "dp")) // the device does not wait for the response to its Register
	r.want("meter CON 0.02")
	first := r.forwarded.MessageID
	r.device(&coap.Message{Code: coap.Ping})
	r.pass(6 * time.Second)
	r.want("device 7.03", "meter CON 0.02", "meter CON 0.02")
	if r.forwarded.MessageID != first {
		t.Error("a retransmission has another message ID")
	}
	r.acknowledge(coap.Created)
	r.acknowledge(coap.Created) // the response to a retransmission
	r.want("device 2.01", "meter CON 0.02")
	if r.forwarded.Path() != "dp" {
		t.Errorf("forwarded %+v", r.forwarded)
	}
	r.pass(93 * time.Second)
	r.want(slices.Concat([]string{"device 7.05"}, slices.Repeat([]string{"meter CON 0.02"}, 5), []string{"meter NON 7.04"})...)
}

func TestOnlyASuccessfulRegisterBindsTheConnection(t *testing.T) {
	r := newRelayRig(t)
	r.device(request(coap.POST, "dp"))
	r.device(request(coap.POST, "rd"))
	r.device(request(coap.POST, "bs"))
	r.want("device 4.04", "device 4.00", "device 4.04")

	r = registeredRig(t)
	for _, code := range []coap.Code{coap.Forbidden, coap.Created} {
		r.device(register("other"))
		r.want("other CON 0.02")
		r.acknowledge(code)
		r.device(request(coap.POST, "dp"))
		if code == coap.Created {
			r.want("device 2.01", "meter NON 7.04", "other CON 0.02")
		} else {
			r.want("device 4.03", "meter CON 0.02")
		}
		r.acknowledge(coap.Empty)
	}
	r.endpoint(meter, request(coap.POST, "3/0/4"))
	r.endpoint(meter, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayCloseNow})
	r.want("meter NON 7.04") // the previous device's request is not written, and it cannot close the connection
}

func TestATLSConnectionReachesOnlyItsOwnEndpoint(t *testing.T) {
	r := newRelayRig(t)
	r.relay.authenticate(meter, "meter")
	r.device(register("other"))
	r.want("meter CON 0.02")
}

func TestARepeatedRequestIsWrittenOnce(t *testing.T) {
	r := registeredRig(t)
	execute := request(coap.POST, "3/0/4")
	r.endpoint(meter, execute)
	r.endpoint(meter, execute)
	r.want("device 0.02", "device 7.02")
	r.device(&coap.Message{Code: coap.Changed, Token: execute.Token})
	r.want("meter CON 2.04")
	r.acknowledge(coap.Empty)
	r.endpoint(meter, execute)
	r.want("device 7.02", "meter CON 2.04")
	r.acknowledge(coap.Empty)

	for id := range uint16(3 * maxWritten) {
		block := request(coap.PUT, "5/0/0")
		block.MessageID = id + 1
		r.endpoint(meter, block)
		r.want("device 0.03")
	}
	r.endpoint(meter, execute)
	r.want()
}

func TestNotificationsAreNumberedAndCancelledByRequest(t *testing.T) {
	r := registeredRig(t)
	observe := request(coap.GET, "3/0/9")
	observe.AddUint(coap.OptObserve, observeRegister)
	r.endpoint(meter, observe)
	r.want("device 0.01")
	for want := uint32(1); want <= 3; want++ {
		r.acknowledge(coap.Empty)
		r.device(notification("3/0/9"))
		r.want("meter CON 2.05")
		if got, _ := r.forwarded.Observe(); got != want {
			t.Errorf("notification %d has the number %d", want, got)
		}
	}
	r.endpoint(meter, &coap.Message{Type: coap.Reset, MessageID: r.forwarded.MessageID})
	cancel := r.want("device 0.01")
	if action, _ := cancel.Observe(); action != observeDeregister || cancel.Path() != "3/0/9" || !cancel.Is(observe.Token) {
		t.Errorf("the cancellation is %+v", cancel)
	}
}

func TestMessagesBeforeTheCloseAreStillDelivered(t *testing.T) {
	r := registeredRig(t)
	r.device(notification("a"))
	r.device(register("meter"))
	r.device(notification("b"))
	r.relay.close(r.now, &r.out)
	r.endpoint(meter, request(coap.POST, "3/0/4")) // it cannot be written, so it must not be acknowledged
	r.want("meter CON 2.05", "meter NON 7.02")
	r.acknowledge(coap.Empty)
	r.pass(2 * time.Second) // the Register is not repeated, because the device may have a new connection by now
	r.want("meter CON 0.02", "meter CON 2.05")
	r.acknowledge(coap.Empty)
	r.want("meter NON 7.04")
}

func TestAReleaseWaitsForTheResponses(t *testing.T) {
	r := registeredRig(t)
	r.device(request(coap.POST, "dp"))
	r.device(&coap.Message{Code: coap.Release})
	r.want("meter CON 0.02")
	r.acknowledge(coap.Changed)
	r.want("device 2.04", "meter NON 7.04")
}

func TestSilentConnections(t *testing.T) {
	r := newRelayRig(t)
	r.pass(bindTimeout)
	r.want("device 7.05")

	r = registeredRig(t)
	r.pass(5 * time.Minute)
	r.want("device 7.02")
	r.device(&coap.Message{Code: coap.Pong})
	r.pass(5*time.Minute + pongTimeout - 1)
	r.want("device 7.02", "meter CON 0.00")
	r.pass(1)
	r.want("device 7.05", "meter NON 7.04")
}

func TestARequestBeyondTheDevicesLimitIsRejectedInItsPlace(t *testing.T) {
	r := registeredRig(t)
	csm := &coap.Message{Code: coap.CSM}
	csm.AddUint(coap.OptMaxMessageSize, 300)
	r.device(csm)
	write := request(coap.PUT, "5/0/0")
	write.Payload = make([]byte, 512)
	r.endpoint(meter, write)
	r.want("meter ACK 4.13")
	if size, _ := r.forwarded.Uint(coap.OptSize1); size < 256 || size > 280 {
		t.Errorf("the response asks for %d bytes", size)
	}
}

func TestMalformedFramesAbortTheConnection(t *testing.T) {
	for frame, want := range map[string]string{
		"\x10\x02\xff": "payload marker followed by zero-length payload",
		"\x10\x02\x15": "option truncated",
		"\x00\x20":     "the code 1.00 is reserved",
		"\x10\xe1\x10": "unknown critical option 1",
	} {
		r := registeredRig(t)
		r.relay.fromDevice(r.now, []byte(frame), &r.out)
		fault := r.out.fault
		abort := r.want("device 7.05", "meter NON 7.04")
		if !strings.Contains(string(abort.Payload), want) || *fault != (Fault{BadFrame, string(abort.Payload), meter, "meter"}) {
			t.Errorf("%x: the device was told %q, and the fault is %+v", frame, abort.Payload, fault)
		}
	}
}

// Whatever a device sends, the relay forwards only datagrams that parse, and finishes after the connection has closed.
func FuzzRelay(f *testing.F) {
	registration, _ := register("meter").AppendFrame(nil)
	notified, _ := notification("a").AppendFrame(nil)
	f.Add(slices.Concat([]byte{0, byte(coap.CSM)}, registration, notified))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := registeredRig(t)
		for n, err := coap.FrameLen(data); err == nil && n <= int64(len(data)); n, err = coap.FrameLen(data) {
			r.relay.fromDevice(r.now, data[:n], &r.out)
			data = data[n:]
		}
		r.relay.close(r.now, &r.out)
		r.pass(24 * time.Hour)
		for _, f := range r.out.forwards {
			if err := coap.Parse(f.datagram, new(coap.Message)); err != nil || f.to == 0 {
				t.Errorf("forwarded %x to %x: %v", f.datagram, f.to, err)
			}
		}
		if !r.relay.isDone {
			t.Error("the relay has not finished")
		}
	})
}

func TestAReplacedConnectionDeliversItsMessagesBeforeItCloses(t *testing.T) {
	r := registeredRig(t)
	finish := &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayDrain, Payload: []byte("connected again")}
	r.device(notification("a"))
	r.pass(15 * time.Second) // the shard has no leader, and the back-off grows
	r.out = output{}
	r.endpoint(meter, finish)
	if r.out.stopsReceiving {
		t.Error("the reader was told to stop before the relay had caught up")
	}
	r.endpoint(meter, finish)
	r.endpoint(meter, request(coap.POST, "3/0/4")) // no response could arrive, so it is not written
	r.want("meter CON 2.05", "meter NON 7.02")

	r.device(notification("b")) // it was still in the socket's buffer
	r.acknowledge(coap.Empty)
	r.want("meter CON 2.05")
	r.acknowledge(coap.Empty)
	if !r.out.stopsReceiving {
		t.Error("the reader was not told to stop")
	}
	r.relay.finishReceiving(r.now, &r.out)
	if abort := r.want("device 7.05", "meter NON 7.04"); string(abort.Payload) != "connected again" {
		t.Errorf("the device was told %q", abort.Payload)
	}
	r.endpoint(meter, finish) // the report was lost
	r.want("meter NON 7.04")
}

func TestAConnectionThatWasHeldBackIsReadALittleLonger(t *testing.T) {
	r := registeredRig(t)
	for range maxInbox {
		r.device(notification("a"))
	}
	r.relay.release(r.now, &r.out)
	for range maxInbox {
		r.want("meter CON 2.05")
		r.acknowledge(coap.Empty)
	}
	r.pass(time.Second - 1)
	isEarly := r.out.stopsReceiving
	r.pass(1)
	if isEarly || !r.out.stopsReceiving {
		t.Errorf("the reader was stopped early: %t, and in the end: %t", isEarly, r.out.stopsReceiving)
	}
}

func TestARequestIsRepeatedSoonIfTheEndpointAsksForIt(t *testing.T) {
	r := newRelayRig(t)
	askToRepeat := func() {
		r.endpoint(meter, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayRepeatSoon, MessageID: r.forwarded.MessageID})
		r.pass(quickRepeatPause)
	}
	r.device(register("meter"))
	r.want("meter CON 0.02")
	askToRepeat()
	r.want("meter NON 7.01", "meter CON 0.02")

	// Once the device has closed the connection, the relay no longer confirms that it is open, and gives up after a while.
	r.relay.finishReceiving(r.now, &r.out)
	for range maxAbandonedWait/quickRepeatPause - 2 {
		askToRepeat()
		r.want("meter CON 0.02")
	}
	askToRepeat()
	if !r.relay.isDone || r.out.dropped != 1 {
		t.Errorf("the relay is done: %t, and has dropped %d messages", r.relay.isDone, r.out.dropped)
	}
}

func TestAConnectionEndsSomeTimeAfterADeregister(t *testing.T) {
	r := registeredRig(t)
	r.relay.authenticate(meter, "meter")
	location := ids.Location{Endpoint: meter}
	r.device(request(coap.DELETE, "rd/"+location.String()))
	r.want("meter CON 0.04")
	r.acknowledge(coap.Deleted)
	r.pass(bindTimeout - 1)
	r.want("device 2.02")
	r.pass(1)
	r.want("device 7.05", "meter NON 7.04")
}

func TestOnlyARequestThatWouldBindTheConnectionCarriesItsAge(t *testing.T) {
	for rig, want := range map[*relayRig]time.Duration{newRelayRig(t): 2 * time.Second, registeredRig(t): 0} {
		rig.device(register("meter"))
		rig.want("meter CON 0.02")
		rig.pass(2 * time.Second)
		if age := rig.out.forwards[0].age; age != want {
			t.Errorf("the repetition has the age %s, want %s", age, want)
		}
		rig.want("meter CON 0.02")
		rig.endpoint(meter, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayCloseNow})
		if !rig.relay.isDone {
			t.Error("the endpoint could not abort the connection")
		}
	}
}

func TestARequestThatWasWrittenIsNotReportedAsUnwritten(t *testing.T) {
	r := registeredRig(t)
	execute := request(coap.POST, "3/0/4")
	r.endpoint(meter, execute)
	r.want("device 0.02")
	r.relay.release(r.now, &r.out)
	r.endpoint(meter, execute)
	r.want()
}

// The other tests spell out the codes of the signals for endpoints.
func TestTheSignalsForARelayKeepTheirCodes(t *testing.T) {
	got := fmt.Sprint([]coap.Code{conn.RelayRepeatSoon, conn.RelayDrain, conn.RelayCloseNow, conn.RelayNoRoom})
	if got != "[7.03 7.04 7.05 7.06]" {
		t.Errorf("the codes are %s", got)
	}
}

func TestAStoppingNodeWaitsForAResponse(t *testing.T) {
	for _, responds := range []bool{true, false} {
		r := registeredRig(t)
		execute := request(coap.POST, "3/0/4")
		r.endpoint(meter, execute)
		r.relay.release(r.now, &r.out)
		r.pass(responseGrace - 1)
		isEarly := r.out.stopsReceiving
		if responds {
			r.device(&coap.Message{Code: coap.Changed, Token: execute.Token})
			r.want("device 0.02", "meter CON 2.04")
			r.acknowledge(coap.Empty)
		} else {
			r.pass(1)
		}
		if isEarly || !r.out.stopsReceiving {
			t.Errorf("responds: %t; the reader was stopped early: %t, and in the end: %t", responds, isEarly, r.out.stopsReceiving)
		}
	}
}

func (r *relayRig) askForCustody() {
	ping := &coap.Message{Code: coap.Ping, Token: []byte("p")}
	ping.Add(coap.OptCustody, nil)
	r.device(ping)
}

func (r *relayRig) wantPong(hasCustody bool) {
	r.t.Helper()
	frame, _ := coap.ParseFrame(r.out.frames)
	if signal, _ := frame.Signal(); frame.Code != coap.Pong || string(frame.Token) != "p" || signal.Custody != hasCustody {
		r.t.Errorf("the device gets %x, want a Pong with Custody: %t", r.out.frames, hasCustody)
	}
}

func (r *relayRig) haveNoRoom() {
	r.endpoint(meter, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayNoRoom, MessageID: r.forwarded.MessageID})
}

func TestCustodyWaitsOnlyForEarlierMessages(t *testing.T) {
	r := registeredRig(t)
	r.askForCustody()
	r.wantPong(true)
	r.want("device 7.03", "meter CON 0.00")
	r.device(notification("a"))
	r.askForCustody()
	r.device(notification("b"))
	r.want("meter CON 2.05")
	r.acknowledge(coap.Empty)
	r.wantPong(true)
}

func TestPostponedNotificationsKeepTheirOrder(t *testing.T) {
	r := registeredRig(t)
	for range 2 * maxInbox {
		r.device(notification("a"))
	}
	r.askForCustody()
	r.device(request(coap.POST, "dp"))
	r.want("meter CON 2.05", "meter CON 0.00")
	r.haveNoRoom()
	r.want("meter CON 0.02")
	r.acknowledge(coap.ServiceUnavailable)
	r.want("device 5.03")
	if r.relay.inbox.isFull() {
		t.Error("the connection is no longer read")
	}
	for i := range uint32(2 * maxInbox) { // together this takes longer than one notification may wait
		r.pass(postponePause)
		r.want("meter CON 2.05")
		if number, _ := r.forwarded.Observe(); number != i+1 {
			t.Fatalf("notification %d is offered in place of %d", number, i+1)
		}
		if r.acknowledge(coap.Empty); r.relay.inbox.isWaiting() {
			r.want("meter CON 2.05")
			r.haveNoRoom()
		}
	}
	r.wantPong(true)
}

func TestADroppedNotificationIsCountedAndNeverConfirmed(t *testing.T) {
	r := registeredRig(t)
	r.device(notification("a"))
	r.askForCustody()
	r.want("meter CON 2.05", "meter CON 0.00")
	for range 93 * time.Second / postponePause {
		r.haveNoRoom()
		r.pass(postponePause)
		r.want("meter CON 2.05")
	}
	r.haveNoRoom()
	r.wantPong(false)
	if r.out.dropped != 1 || r.relay.isClosed {
		t.Errorf("%d messages were dropped, and the connection is closed: %t", r.out.dropped, r.relay.isClosed)
	}
}

func TestARejectedNotificationIsNotConfirmed(t *testing.T) {
	r := registeredRig(t)
	r.device(notification("a"))
	r.want("meter CON 2.05")
	r.endpoint(meter, &coap.Message{Type: coap.Reset, MessageID: r.forwarded.MessageID})
	for _, hasCustody := range []bool{false, true} {
		r.out = output{}
		r.askForCustody()
		r.wantPong(hasCustody)
	}
}
