package client

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// whole is what a device is asked that has its account at /0/0, and nothing else.
const whole = "2.04, 1 , 3 0/1, 3 1/0, 2 bs"

func (w *world) events() (list []string) {
	_ = w.store.Scan(w.env.Shards.Of(w.id), wire.ClassEvent, nil, nil, false, func(_, value []byte) bool {
		e, err := lifecycle.Parse(value)
		if err != nil {
			w.t.Fatal(err)
		}
		list = append(list, strings.TrimPrefix(e.Type.String(), "c8y_LWM2MDevice"))
		return true
	})
	return list
}

func expect(t *testing.T, what, got, want string) {
	t.Helper()
	if got != want {
		t.Errorf("%s: %q, want %q", what, got, want)
	}
}

// TestBothServers: a device has one socket for both servers. Each has its own answers,
// and the signpost of the address stays as long as one of them needs it.
func TestBothServers(t *testing.T) {
	w := newWorld(t)
	w.announce(provision.Device{Mode: provision.NoSec})
	expect(t, "bootstrap", w.asks("bs", "ep="+testName), whole)
	if sign := wire.AddressSign(w.path.Peer); w.signs[sign] {
		t.Error("the signpost stays behind the bootstrap")
	}
	w.path.Listener = 0
	w.mid++
	register := &coap.Message{Code: coap.POST, MessageID: w.mid, Token: []byte{1}, Payload: []byte("</3/0>")}
	register.AddPath("rd")
	register.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	register.AddString(coap.OptUriQuery, "ep="+testName)
	register.AddString(coap.OptUriQuery, "lwm2m=1.1")
	w.asked = nil
	w.says(register)
	expect(t, "register", strings.Join(w.asked, ", "), "2.01")

	w.path.Listener = wire.BootstrapListener
	w.deaf = true
	expect(t, "bootstrap again", w.asks("bs", "ep="+testName), "2.04, 1 ")
	if !w.c.Busy() || !w.c.Knows(wire.AddressSign(w.path.Peer)) {
		t.Error("a bootstrap that goes on is nothing")
	}
	w.advance(5 * time.Minute)
	if w.c.Busy() || !w.signs[wire.AddressSign(w.path.Peer)] {
		t.Error("the signpost of the registration went with the bootstrap")
	}
	expect(t, "events", strings.Join(w.events(), " "), "Registration BootstrapStart BootstrapEnd BootstrapStart BootstrapFailure")

	w.handle(&endpoint.Remove{Reply: func(_ []string, err error) {
		if err != nil {
			t.Error(err)
		}
	}})
	if n := w.records(wire.ClassBootstrap) + w.records(wire.ClassEvent); n != 0 || len(w.signs) != 0 {
		t.Errorf("%d records and %v stay of a device that was removed", n, w.signs)
	}
	w.deaf = false
	expect(t, "a stranger", w.asks("bs", "ep="+testName), "4.00")
	if n := w.records(wire.ClassBootstrap) + w.records(wire.ClassEvent); n != 0 {
		t.Errorf("%d records of a stranger", n)
	}
}

// TestGoesOn: the node ends within a bootstrap, at each of its requests. The next one
// asks again, though the device says nothing by itself.
func TestGoesOn(t *testing.T) {
	for _, secure := range []bool{false, true} {
		for at := range 4 {
			w := newWorld(t)
			d := provision.Device{Mode: provision.NoSec}
			if secure {
				d.BootstrapMode, d.BootstrapPSKID, d.BootstrapPSKKey = provision.PSK, "id", provision.NewKey([]byte("key"))
			}
			serial := w.announce(d)
			if secure {
				if err := w.shakes("id", serial); err != nil {
					t.Fatal(err)
				}
			}
			w.deaf = true
			w.asks("bs", "ep="+testName)
			for range at {
				w.answersOne()
			}
			w.crash()
			w.deaf, w.asked = false, nil
			w.advance(2 * resumeAfter)
			if got := strings.Join(w.asked, ", "); !strings.HasSuffix(whole, got) || !strings.HasSuffix(got, "2 bs") {
				t.Errorf("secure %v, at request %d: %q", secure, at, got)
			}
			expect(t, "events", strings.Join(w.events(), " "), "BootstrapStart BootstrapEnd")
		}
	}
}

// answersOne answers the newest request, and nothing that follows.
func (w *world) answersOne() {
	w.t.Helper()
	w.deaf = false
	last := w.last
	w.once = true
	w.hears(last)
	w.once, w.deaf = false, true
}

// TestSecureSession: it begins with the registration that there is, ends with the next
// one, by the device or for want of use, and is sealed under each key that seals.
func TestSecureSession(t *testing.T) {
	w := newWorld(t)
	d := provision.Device{Mode: provision.NoSec, BootstrapMode: provision.PSK, BootstrapPSKID: "id", BootstrapPSKKey: provision.NewKey([]byte("key"))}
	serial := w.announce(d)
	for _, wrong := range []error{w.shakes("other", serial), w.shakes("id", serial+1)} {
		if !errors.Is(wrong, endpoint.ErrCredentials) {
			t.Errorf("a session of another registration: %v", wrong)
		}
	}
	if err := w.shakes("id", serial); err != nil {
		t.Fatal(err)
	}
	sign := wire.SecureSign(w.path.Peer)
	if !w.signs[sign] || !w.c.Knows(sign) {
		t.Error("nobody finds the session")
	}
	w.seal.generation++
	w.handle(&endpoint.Reseal{Reply: func(err error) {
		if err != nil {
			t.Error(err)
		}
	}})
	w.crash()
	expect(t, "bootstrap", w.asks("bs", "ep="+testName), whole)
	raw, _, _ := w.store.Get(w.env.Shards.Of(w.id), wire.ClassBootstrap, wire.EndpointKey(w.id), nil)
	if parts, err := Sealed(wire.ClassBootstrap, raw); err != nil || len(parts) != 1 || !w.seal.Current(parts[0]) {
		t.Errorf("sealed %x, %v", parts, err)
	}
	w.advance(10 * time.Minute)
	if w.signs[sign] || w.c.Knows(sign) || w.timer() != (time.Time{}) {
		t.Error("a session that nobody uses stays")
	}

	if err := w.shakes("id", serial); err != nil {
		t.Fatal(err)
	}
	d.Endpoint = testName
	w.handle(&endpoint.Announce{Device: d, Serial: serial + 10, Before: serial, Reply: func(_ []string, err error) {
		if err != nil {
			t.Error(err)
		}
	}})
	expect(t, "with an old key", w.asks("bs", "ep="+testName), "alert")
	if err := w.shakes("id", serial+10); err != nil {
		t.Fatal(err)
	}
	expect(t, "with the new one", w.asks("bs", ""), whole)
}

// TestRefused: who comes another way than was announced, and a device that is suspended.
// The same refusal is one event.
func TestRefused(t *testing.T) {
	w := newWorld(t)
	w.announce(provision.Device{Mode: provision.NoSec, BootstrapMode: provision.PSK, BootstrapPSKID: "id", BootstrapPSKKey: provision.NewKey([]byte("key"))})
	for range 3 {
		expect(t, "without DTLS", w.asks("bs", "ep="+testName), "4.03")
	}
	expect(t, "events", strings.Join(w.events(), " "), "BootstrapFailure")
	expect(t, "registration", w.asks("rd", "ep="+testName), "4.04")
	w.handle(&endpoint.Suspend{Suspended: true, Reply: func(error) {}})
	expect(t, "suspended", w.asks("bs", "ep="+testName), "4.03")
	expect(t, "notice", w.noted[len(w.noted)-1], "suspended_refused "+w.path.Peer.String())
	expect(t, "events", strings.Join(w.events(), " "), "BootstrapFailure")
}

func TestBootstrapIsLoggedAtLogLevelNone(t *testing.T) {
	w := newWorld(t)
	w.announce(provision.Device{Mode: provision.NoSec, LogLevel: provision.LogNone})
	w.c.shard.Log.Want("", changelog.Registrations)
	expect(t, "bootstrap", w.asks("bs", "ep="+testName), whole)
	expect(t, "steps", strings.Join(w.steps, "; "), "5 from 192.0.2.1:40000; 6 2 instances written, 0 requests rejected")
	expect(t, "events", strings.Join(w.events(), " "), "")

	w = newWorld(t)
	w.announce(provision.Device{Mode: provision.NoSec, BootstrapMode: provision.PSK, BootstrapPSKID: "id", BootstrapPSKKey: provision.NewKey([]byte("key"))})
	w.c.shard.Log.Want("", changelog.Registrations)
	for range 3 {
		w.asks("bs", "ep="+testName)
	}
	if len(w.steps) != 1 || !strings.HasPrefix(w.steps[0], "7 4.03") {
		t.Errorf("the same refusal three times is logged as %q", w.steps)
	}
}
