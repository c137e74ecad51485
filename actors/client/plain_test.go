package client

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

const year = 365 * 24 * time.Hour

// plainDevice fetches its key from the unencrypted bootstrap port.
type plainDevice struct{ *keyedDevice }

var generatedKey = provision.Device{Mode: provision.PSKGenerated, PSKKey: provision.NewKey([]byte("a generated key"))}

func newPlainDevice(t *testing.T, configuration provision.Device) *plainDevice {
	d := &plainDevice{keyedDevice: &keyedDevice{world: newWorld(t)}}
	d.announce(configuration)
	return d
}

// bootstraps reports whether a client without any key is served. The client answers every request.
func (d *plainDevice) bootstraps() bool {
	d.t.Helper()
	d.advance(time.Second)
	d.crash() // the decision must follow from what is stored
	d.cipher = nil
	d.path.Listener = wire.BootstrapListener
	heard := d.asks("bs", "ep="+testName)
	if heard != coap.Forbidden.String() && !strings.HasPrefix(heard, coap.Changed.String()) {
		d.t.Fatalf("the client has heard %q", heard)
	}
	return heard != coap.Forbidden.String()
}

func (d *plainDevice) wantOpen(want bool, when string) {
	d.t.Helper()
	if d.bootstraps() != want {
		d.t.Fatalf("%s: open is %v, want %v", when, !want, want)
	}
}

// connects makes a handshake with the newest key, and registers.
func (d *plainDevice) connects() {
	d.t.Helper()
	d.advance(time.Second)
	d.path.Listener = 0
	d.check(d.shakes(testName, d.credentials().Serial))
	d.registers()
}

func (d *plainDevice) registers() {
	d.mid++
	m := &coap.Message{Code: coap.POST, MessageID: d.mid, Token: []byte{byte(d.mid)}, Payload: []byte("</1/0>,</3/0>")}
	m.AddPath("rd")
	m.AddString(coap.OptUriQuery, "ep="+testName)
	m.AddString(coap.OptUriQuery, "lwm2m=1.1")
	d.asked = nil
	d.says(m)
}

func (d *plainDevice) permit(p keyring.PlainPermission) {
	d.handle(&endpoint.PermitPlainBootstrap{Permission: p, Reply: d.check})
}

// isAsked queues a command for a connected device, and reports whether the device receives a request to bootstrap.
func (d *plainDevice) isAsked(text string, isConfirmed bool) bool {
	d.asked = nil
	d.handle(&endpoint.Submit{Text: text, OpensPlainBootstrap: isConfirmed, Reply: func(_ endpoint.OperationView, err error) { d.check(err) }})
	return strings.Contains(strings.Join(d.asked, ","), "1/0/9")
}

func newDeviceInService(t *testing.T) *plainDevice {
	d := newPlainDevice(t, generatedKey)
	d.wantOpen(true, "at first")
	d.connects()
	d.advance(2 * time.Minute)
	return d
}

func (d *plainDevice) namedByDoctor() bool {
	return RepeatsPlainBootstrap(d.env, d.id, d.record(wire.ClassBootstrap)) == testName
}

func TestPlainBootstrapClosesAMinuteAfterTheFirstUse(t *testing.T) {
	d := newPlainDevice(t, generatedKey)
	d.wantOpen(true, "at first")
	d.advance(year)
	d.wantOpen(true, "after a power loss before the first use")
	d.advance(10 * time.Minute)
	d.connects()
	d.advance(50 * time.Second)
	d.wantOpen(true, "within the minute")
	d.advance(10 * time.Second)
	d.wantOpen(false, "after the minute")
	for _, pause := range []time.Duration{time.Second, 5 * time.Minute, year} {
		d.advance(pause)
		d.connects()
		d.wantOpen(false, "after another handshake")
	}
}

func TestKeyThatWasUsedBeforeTheUpgradeCountsAsUsed(t *testing.T) {
	for _, hasHandshakes := range []bool{false, true} {
		d := newPlainDevice(t, generatedKey)
		d.wantOpen(true, "at first")
		d.connects()
		d.advance(2 * time.Minute)
		if !hasHandshakes { // format levels 1 to 4 did not record them
			d.store.Delete(d.env.Shards.Of(d.id), wire.ClassHandshakes, wire.EndpointKey(d.id))
		}
		d.forgetGate()
		d.wantOpen(false, "after the upgrade")
	}
}

func TestPlainBootstrapIsAllowedOnce(t *testing.T) {
	d := newDeviceInService(t)
	if d.namedByDoctor() {
		t.Error("doctor names a device that has bootstrapped once")
	}
	d.wantOpen(false, "in service")
	if !d.namedByDoctor() {
		t.Error("doctor does not name a rejected device")
	}
	d.permit(keyring.PlainOnce)
	d.advance(keyring.PlainAllowedTime)
	d.wantOpen(false, "after the permission has expired")
	d.permit(keyring.PlainOnce)
	d.wantOpen(true, "with a permission")
	d.advance(year)
	d.wantOpen(true, "after a power loss")
	d.connects()
	d.advance(keyring.PlainRetryTime)
	if d.namedByDoctor() {
		t.Error("doctor names a device whose bootstrap was allowed")
	}
	d.wantOpen(false, "after the use of the permission")
}

func TestPlainBootstrapAtEveryStart(t *testing.T) {
	d := newDeviceInService(t)
	d.permit(keyring.PlainAlways)
	edited := generatedKey
	edited.Endpoint = testName
	edited.Name = "another name"
	d.check(d.edit(edited))
	for range 2 {
		d.wantOpen(true, "with the device's permission")
		d.connects()
		d.advance(year)
	}
	d.permit(keyring.PlainNone)
	d.wantOpen(false, "without the permission")
	d.env.Config.PlainBootstrapAlways = true
	d.wantOpen(true, "with the node's setting")
}

func TestOnlyAConfirmedTriggerIsSentAndOpensPlainBootstrap(t *testing.T) {
	const trigger = "execute /1/0/9"
	d := newDeviceInService(t)
	if d.isAsked(trigger, false) || !d.isAsked(trigger, true) {
		t.Fatal("the confirmation does not decide whether the device is asked")
	}
	d.advance(keyring.PlainTriggerTime)
	if d.isAsked(trigger, false) {
		t.Fatal("a confirmation covers a later operation")
	}
	d.wantOpen(false, "after the device has ignored the request")
	d.connects()
	d.isAsked(trigger, true)
	d.wantOpen(true, "after the request")
	d.connects()
	d.advance(keyring.PlainRetryTime)
	d.wantOpen(false, "after the bootstrap")
}

func TestRotationOpensPlainBootstrapOnlyAtTheDevicesTurn(t *testing.T) {
	d := newDeviceInService(t)
	d.handle(&endpoint.RotateKeys{Key: []byte("a new key"), OpensPlainBootstrap: true, Reply: func(_ endpoint.Rotated, err error) { d.check(err) }})
	session := d.cipher
	d.wantOpen(false, "while the new key waits")
	d.cipher = session
	d.path.Listener = wire.SecureListener
	if !d.isAsked("deliverkeys", false) {
		t.Fatal("the device was not asked")
	}
	d.wantOpen(true, "after the request")
	d.advance(year)
	d.wantOpen(true, "after a power loss")
	d.advance(10 * time.Minute)
	d.connects()
	d.wantOpen(true, "within a minute after the first use")
	d.advance(keyring.PlainRetryTime)
	d.wantOpen(false, "after that minute")
}

func TestPlainBootstrapProtectsTheKeysOfOtherServers(t *testing.T) {
	other := provision.Server{
		URI: "coaps://other", ShortServerID: provision.Some[uint16](2),
		Security: provision.Security{Mode: provision.PSK, PSKID: "other", PSKKey: provision.NewKey([]byte("another server's key"))},
	}
	for _, c := range []struct {
		name      string
		servers   []provision.Server
		registers bool
		isOpen    bool
	}{
		{"no secret", []provision.Server{{URI: "coap://h:5783"}}, true, true},
		{"beside this server", []provision.Server{{URI: "coap://h:5783"}, other}, true, false},
		{"not yet registered", []provision.Server{{URI: "coap://h:5783"}, other}, false, true},
		{"only another server", []provision.Server{other}, false, false},
	} {
		d := newPlainDevice(t, provision.Device{Mode: provision.NoSec, Servers: c.servers})
		d.wantOpen(true, c.name)
		d.advance(time.Second)
		if c.registers {
			d.path.Listener = 0
			d.registers()
		}
		d.advance(keyring.UnseenUseTime)
		d.wantOpen(c.isOpen, c.name)
	}
}

func TestOnlyABootstrapThatStaysOpenNeedsNoPermission(t *testing.T) {
	d := newPlainDevice(t, generatedKey)
	want := func(want error, when string) {
		t.Helper()
		got := endpoint.ErrBusy
		d.handle(&endpoint.CheckPlainBootstrap{Reply: func(err error) { got = err }})
		if got != want {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
	}
	want(nil, "before the first bootstrap")
	d.wantOpen(true, "at first")
	want(nil, "before the key's first use")
	d.connects()
	want(endpoint.ErrPlainBootstrapCloses, "in the minute after the first use")
	d.permit(keyring.PlainAlways)
	want(nil, "with a lasting permission")
}
