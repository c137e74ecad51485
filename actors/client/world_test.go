package client

import (
	"bytes"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/util/timing"
)

const testName = "urn:dev:1"

// plainSeal shows that something was sealed, where, and under which key.
type plainSeal struct{ generation byte }

func (p *plainSeal) Seal(dst, text, data []byte) []byte {
	return append(append(append(dst, p.generation, byte(len(data))), data...), text...)
}

func (p *plainSeal) Open(dst, sealed, data []byte) ([]byte, error) {
	if len(sealed) < 2+len(data) || !bytes.Equal(sealed[2:2+len(data)], data) {
		return dst, fmt.Errorf("plainSeal: not of this place")
	}
	return append(dst, sealed[2+len(data):]...), nil
}

func (p *plainSeal) Current(sealed []byte) bool { return sealed[0] == p.generation }

// world is a shard with one client, and its device, which answers all that a bootstrap
// server asks.
type world struct {
	t     *testing.T
	env   *endpoint.Env
	boot  *bootstrap.Env
	store *storetest.Store
	seal  *plainSeal
	id    ids.Endpoint
	c     *Client // nil: not in memory
	now   time.Time
	wake  time.Time
	path  wire.ReturnPath // of the device at the bootstrap server
	signs map[wire.Sign]bool
	noted []string
	steps []string // of the log of changes

	cipher *dtlsrec.Cipher // of the device's DTLS session, nil: plain
	next   uint64
	mid    uint16
	asked  []string
	deaf   bool          // the device answers nothing
	once   bool          // it answers what it is told to, and nothing that follows
	last   endpoint.Send // the newest request

	recordLimit int // of the next DTLS session

	// intercept reports whether it has handled an event in the place of the client. It may be nil.
	intercept func(endpoint.Event, *endpoint.Effects) bool
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, store: new(storetest.Store), seal: &plainSeal{}, now: time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC), signs: map[wire.Sign]bool{}}
	random := uint32(0)
	w.env = &endpoint.Env{
		Config: endpoint.Config{AcceptUnknown: true, AwakeTime: -1, RequestTimeout: time.Minute, MaxRequestTimeout: time.Minute, MaxPending: 2, MaxQueued: 5},
		State:  w.store, Shards: 4, Model: model.Core(), Random: func() uint32 { random++; return random },
		Full: func() bool { return false }, Seal: w.seal,
	}
	address := func(port int) func(bool) string {
		return func(secure bool) string {
			if secure {
				return fmt.Sprintf("coaps://h:%d", port+1)
			}
			return fmt.Sprintf("coap://h:%d", port)
		}
	}
	w.boot = &bootstrap.Env{Random: w.env.Random, Configs: &Configs{Env: w.env, Server: address(5783), Bootstrap: address(5683)}}
	w.id = w.env.Key.Endpoint(testName)
	w.path = wire.ReturnPath{Peer: netip.MustParseAddrPort("192.0.2.1:40000"), Listener: wire.BootstrapListener}
	return w
}

// announce registers the device.
func (w *world) announce(d provision.Device) (serial uint64) {
	w.t.Helper()
	d.Endpoint = testName
	serial = endpoint.NewSerial(w.now, 0, w.env.Random())
	var failed error
	w.handle(&endpoint.Announce{Device: d, Serial: serial, Reply: func(_ []string, err error) { failed = err }})
	if failed != nil {
		w.t.Fatal(failed)
	}
	return serial
}

// crash takes the client out of memory, as the end of its node does.
func (w *world) crash() { w.c, w.wake = nil, time.Time{} }

func (w *world) handle(ev endpoint.Event) {
	w.t.Helper()
	if w.c == nil {
		shard, err := endpoint.NewShard(w.env, w.env.Shards.Of(w.id))
		if err != nil {
			w.t.Fatal(err)
		}
		if w.c, err = Load(shard, w.id, w.boot); err != nil {
			w.t.Fatal(err)
		}
	}
	var fx endpoint.Effects
	if w.intercept == nil || !w.intercept(ev, &fx) {
		w.c.Handle(w.now, ev, &fx)
	}
	w.store.Apply(w.env.Shards.Of(w.id), &fx.Batch)
	_ = changelog.EachAppended(&fx.Batch, func(_ string, c changelog.Change) {
		step, text, _, _ := changelog.ParseStep(c.Body)
		w.steps = append(w.steps, fmt.Sprint(step, " ", text))
	})
	for _, s := range fx.Signposts {
		if s.Clear {
			delete(w.signs, s.Sign)
		} else {
			w.signs[s.Sign] = true
		}
	}
	w.wake = fx.Wake
	for _, reply := range fx.Replies {
		reply(nil)
	}
	for _, n := range fx.Notices {
		w.noted = append(w.noted, strings.TrimSpace(n.Kind.String()+" "+n.Detail))
	}
	for _, s := range fx.Sends {
		w.hears(s)
	}
}

// hears lets the device answer a datagram.
func (w *world) hears(s endpoint.Send) {
	w.t.Helper()
	payload := s.Payload
	if w.cipher != nil {
		h, fragment, _, err := dtlsrec.ParseHeader(payload, 0)
		if err != nil {
			w.t.Fatal(err)
		}
		var kind dtlsrec.ContentType
		if payload, kind, err = w.cipher.Open(nil, h, fragment); err != nil {
			w.t.Fatal(err)
		}
		if kind != dtlsrec.TypeApplicationData {
			w.asked = append(w.asked, "alert")
			w.cipher = nil
			return
		}
	}
	var m coap.Message
	if err := coap.Parse(payload, &m); err != nil {
		w.t.Fatal(err)
	}
	if !m.Code.IsRequest() {
		w.asked = append(w.asked, m.Code.String())
		return
	}
	w.asked = append(w.asked, fmt.Sprintf("%d %s", m.Code, m.Path()))
	w.last = s
	if w.deaf {
		return
	}
	w.deaf = w.once
	answer := coap.Message{Type: coap.Acknowledgement, Code: coap.Changed, MessageID: m.MessageID, Token: m.Token}
	switch m.Code {
	case coap.GET:
		answer.Code, answer.Payload = coap.Content, []byte("</>;lwm2m=1.1,</0/0>,</3/0>")
		answer.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	case coap.DELETE:
		answer.Code = coap.Deleted
	}
	if b, blocked, _ := m.Block(coap.OptBlock1); blocked && b.More {
		answer.Code = coap.Continue
	}
	w.says(&answer)
}

func (w *world) says(m *coap.Message) {
	w.t.Helper()
	raw, err := m.Append(nil)
	if err != nil {
		w.t.Fatal(err)
	}
	d := new(endpoint.Datagram)
	if w.cipher != nil {
		d.TakeSealed(w.path, w.cipher.Seal(nil, dtlsrec.TypeApplicationData, session.Epoch, w.next, nil, raw))
		w.next++
	} else if err := d.Parse(w.path, raw); err != nil {
		w.t.Fatal(err)
	}
	w.handle(d)
}

// asks is a request of the device, and what it heard since.
func (w *world) asks(path, query string) string {
	w.t.Helper()
	w.mid++
	m := &coap.Message{Code: coap.POST, MessageID: w.mid, Token: []byte{byte(w.mid)}}
	m.AddPath(path)
	m.AddString(coap.OptUriQuery, query)
	w.asked = nil
	w.says(m)
	return strings.Join(w.asked, ", ")
}

// shakes gives the device a DTLS session, and is the answer to it.
func (w *world) shakes(identity string, serial uint64) (failed error) {
	w.t.Helper()
	secrets, err := dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: bytes.Repeat([]byte{byte(w.mid) + 1}, 48)}.Derive()
	if err != nil {
		w.t.Fatal(err)
	}
	s, err := session.New(session.Established{Secrets: secrets, Identity: identity, Sent: 1, RecordLimit: w.recordLimit})
	if err != nil {
		w.t.Fatal(err)
	}
	w.path.Listener |= wire.SecureListener
	w.handle(&endpoint.Establish{Session: s, Path: w.path, Serial: serial, Reply: func(err error) { failed = err }})
	if w.cipher, err = dtlsrec.NewCipher(secrets, false); err != nil {
		w.t.Fatal(err)
	}
	w.next = 1
	return failed
}

// advance lets time pass: ticks and durable timers fire in order.
func (w *world) advance(d time.Duration) {
	w.t.Helper()
	for end := w.now.Add(d); ; {
		timer := w.timer()
		next := timing.Earlier(w.wake, timer)
		if next.IsZero() || next.After(end) {
			w.now = end
			return
		}
		w.now = later(w.now, next)
		if next.Equal(timer) {
			key := wire.TimerKey(timer, w.id)
			w.store.Delete(w.env.Shards.Of(w.id), wire.ClassTimer, key)
			w.handle(endpoint.Deadline{At: timer.UnixMilli()})
		} else {
			w.handle(endpoint.Tick{})
		}
	}
}

func (w *world) timer() (at time.Time) {
	_ = w.store.Scan(w.env.Shards.Of(w.id), wire.ClassTimer, nil, nil, false, func(key, _ []byte) bool {
		at, _, _ = wire.ParseTimerKey(key)
		return false
	})
	return at
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// records are the keys of a class.
func (w *world) records(c wire.Class) (n int) {
	_ = w.store.Scan(w.env.Shards.Of(w.id), c, nil, nil, false, func(_, _ []byte) bool { n++; return true })
	return n
}
