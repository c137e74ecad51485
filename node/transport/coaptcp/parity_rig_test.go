package coaptcp

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// parityRig connects a simulated device to a real endpoint on a simulated clock, either directly or through a relay.
type parityRig struct {
	t          *testing.T
	now        time.Time
	store      *storetest.Store
	shard      *endpoint.Shard
	endpoint   *endpoint.Endpoint
	isDiskFull bool
	path       wire.ReturnPath
	relay      *relay   // nil over UDP
	inFlight   []func() // the messages that have not arrived yet

	// The remaining fields are the device's.
	isDead    bool
	stallsOn  string   // it receives requests for this path, but does not respond
	requests  []string // the paths of the requests that it has received, without duplicates
	tokens    map[string][]byte
	seen      map[uint16]bool
	responses []coap.Code
	location  string
	lastID    uint16
}

func newParityRig(t *testing.T, isTCP bool) *parityRig {
	r := &parityRig{
		t: t, now: time.Unix(1_800_000_000, 0), store: new(storetest.Store), tokens: map[string][]byte{},
		path: wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:1")},
	}
	var random uint32
	env := &endpoint.Env{
		Config: endpoint.Config{
			AcceptUnknown: true, AwakeTime: -1, RequestTimeout: 150 * time.Second, MaxRequestTimeout: 10 * time.Minute,
			LifetimeGrace: 24 * time.Hour, MaxPending: 5, MaxQueued: 10,
		},
		Key: testKey, State: r.store, Shards: 1, Model: model.Core(),
		Random: func() uint32 { random++; return random }, Full: func() bool { return r.isDiskFull },
	}
	var err error
	r.shard, err = endpoint.NewShard(env, env.Shards.Of(meter))
	r.check(err)
	r.endpoint = endpoint.New(r.shard, meter)
	if isTCP {
		r.path.Stream = 1
	}
	return r
}

func (r *parityRig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// travel runs arrive after the messages that are already on their way.
func (r *parityRig) travel(arrive func()) {
	if r.inFlight = append(r.inFlight, arrive); len(r.inFlight) > 1 {
		return
	}
	for ; len(r.inFlight) > 0; r.inFlight = r.inFlight[1:] {
		r.inFlight[0]()
	}
}

func (r *parityRig) toEndpoint(ev endpoint.Event) {
	r.travel(func() {
		var fx endpoint.Effects
		r.endpoint.Handle(r.now, ev, &fx)
		r.check(fx.Failed)
		r.store.Apply(r.shard.ID, &fx.Batch)
		fx.Committed()
		for _, s := range fx.Sends {
			if r.relay == nil {
				r.toDevice(s.Payload)
			} else if s.Path.SamePeer(r.path) {
				r.toRelay(func(now time.Time, out *output) { r.relay.fromEndpoint(now, meter, s.Payload, out) })
			}
		}
	})
}

func (r *parityRig) deliver(datagram []byte) {
	d := new(endpoint.Datagram)
	r.check(d.Parse(r.path, datagram))
	r.toEndpoint(d)
}

func (r *parityRig) toRelay(event func(time.Time, *output)) {
	r.travel(func() {
		var out output
		event(r.now, &out)
		for _, f := range out.forwards {
			r.deliver(f.datagram)
		}
		for rest := out.frames; len(rest) > 0; {
			length, _ := coap.FrameLen(rest)
			frame, _ := coap.ParseFrame(rest[:length])
			r.toDevice(frame.AppendDatagram(nil, coap.NonConfirmable, 0))
			rest = rest[length:]
		}
	})
}

func (r *parityRig) toDevice(datagram []byte) {
	var m coap.Message
	r.check(coap.Parse(datagram, &m))
	switch {
	case r.isDead:
	case m.Code == coap.Ping:
		r.send(&coap.Message{Code: coap.Pong})
	case m.Code.IsRequest():
		r.serve(&m)
	case m.Code == coap.Created:
		r.location = m.LocationPath()
	case m.Code.IsResponse():
		r.responses = append(r.responses, m.Code)
	}
}

func (r *parityRig) serve(m *coap.Message) {
	if r.relay == nil {
		r.send(&coap.Message{Type: coap.Acknowledgement, MessageID: m.MessageID})
		if r.seen[m.MessageID] {
			return
		}
		r.seen[m.MessageID] = true
	}
	r.requests, r.tokens[m.Path()] = append(r.requests, m.Path()), slices.Clone(m.Token)
	if _, isObserve := m.Observe(); m.Path() != r.stallsOn {
		r.respond(m.Path(), isObserve)
	}
}

func (r *parityRig) respond(path string, isNotification bool) {
	m := &coap.Message{Code: coap.Content, Token: r.tokens[path], Payload: []byte("1")}
	if isNotification {
		m.AddUint(coap.OptObserve, uint32(r.lastID))
	}
	m.AddUint(coap.OptContentFormat, 0)
	r.send(m)
}

func (r *parityRig) send(m *coap.Message) {
	if r.relay != nil {
		frame, _ := m.AppendFrame(nil)
		r.toRelay(func(now time.Time, out *output) { r.relay.fromDevice(now, frame, out) })
		return
	}
	if m.Type == coap.Confirmable {
		r.lastID++
		m.MessageID = r.lastID
	}
	datagram, _ := m.Append(nil)
	r.deliver(datagram)
}

// boot starts or restarts the device. It becomes unavailable after three silent minutes.
func (r *parityRig) boot(binding string) {
	if r.relay != nil {
		r.toRelay(r.relay.close)
	}
	if r.path.IsStream() {
		r.path.Stream++
		r.relay = newRelay(r.now, testKey, 0, 1000*r.path.Stream, new(output))
	}
	r.seen = map[uint16]bool{}
	m := register("meter")
	m.AddString(coap.OptUriQuery, "lt=60")
	m.AddString(coap.OptUriQuery, "b="+binding)
	m.Payload = []byte("</3/0>")
	r.send(m)
}

func (r *parityRig) update() { r.send(request(coap.POST, r.location)) }

func (r *parityRig) ping() {
	if r.relay == nil {
		r.send(&coap.Message{})
	} else {
		r.send(&coap.Message{Code: coap.Ping})
	}
}

func (r *parityRig) submit(commands ...string) {
	for _, text := range commands {
		r.toEndpoint(&endpoint.Submit{Text: text, Reply: func(endpoint.OperationView, error) {}})
	}
}

// pass advances the clock in steps of a second.
func (r *parityRig) pass(d time.Duration) {
	for range d / time.Second {
		r.now = r.now.Add(time.Second)
		if at := r.endpoint.Wake(); !at.IsZero() && !at.After(r.now) {
			r.toEndpoint(endpoint.Tick{})
		}
		if at := r.endpoint.Timer(); at != 0 && at <= r.now.UnixMilli() {
			r.toEndpoint(endpoint.Deadline{At: at})
		}
		if r.relay != nil {
			r.toRelay(r.relay.tick)
		}
	}
}

func (r *parityRig) wantRequests(want ...string) {
	r.t.Helper()
	if !slices.Equal(r.requests, want) {
		r.t.Errorf("the device has received %q, want %q", r.requests, want)
	}
	r.requests = nil
}

func (r *parityRig) wantOperations(want ...operations.Status) {
	r.t.Helper()
	var got []operations.Status
	r.check(r.store.Scan(r.shard.ID, wire.ClassOperation, nil, nil, false, func(_, value []byte) bool {
		op, err := operations.Parse(value)
		r.check(err)
		got = append(got, op.Status)
		return true
	}))
	if !slices.Equal(got, want) {
		r.t.Errorf("the operations are %v, want %v", got, want)
	}
}

func (r *parityRig) wantSilence(want time.Duration, hasAlarm bool) {
	r.t.Helper()
	var c endpoint.Contact
	record, _, _ := r.store.Get(r.shard.ID, wire.ClassContact, wire.EndpointKey(meter), nil)
	r.check(c.Parse(record))
	if got := r.now.Sub(c.LastContact); got != want || c.Missing != hasAlarm {
		r.t.Errorf("the device was heard %s ago, and has an alarm: %t; want %s and %t", got, c.Missing, want, hasAlarm)
	}
}
