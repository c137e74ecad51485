package client

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// The two accounts of a device.
const (
	serverAccount = iota
	bootstrapAccount
)

var accountIdentities = [2]string{"server", "bootstrap"}

// keyedDevice is a device with two pre-shared keys, which bootstraps when it is asked to.
type keyedDevice struct {
	*world
	serials [2]map[string]uint64 // of every key that the server has ever had
	inbox   []endpoint.Send

	stored, working [2]string // the keys in the device's flash memory and in its RAM
	storesAtOnce    bool      // and not only at Bootstrap-Finish
	refusedPath     string
	ignoresTrigger  bool
	triggers        int
	discovered      string // the response to Bootstrap-Discover, which the device rejects if this is empty
	waitsForBackup  bool   // of the next rotation

	// survives is called before each datagram in either direction. If it returns false, the device loses power.
	survives func() bool
}

func newKeyedDevice(t *testing.T) *keyedDevice {
	d := &keyedDevice{
		world: newWorld(t), serials: [2]map[string]uint64{{}, {}}, survives: func() bool { return true },
		stored:     [2]string{"first server key", "first bootstrap key"},
		discovered: "</>;lwm2m=1.1,</0/0>,</0/1>;ssid=1,</1/0>;ssid=1,</3/0>",
	}
	d.env.Config.MaxQueued = 10
	d.intercept = func(ev endpoint.Event, fx *endpoint.Effects) bool {
		d.c.Handle(d.now, ev, fx)
		d.inbox = append(d.inbox, fx.Sends...)
		fx.Sends = nil
		return true
	}
	d.announce(d.configuration())
	d.noteKeys()
	return d
}

func (d *keyedDevice) configuration() provision.Device {
	return provision.Device{
		Endpoint: testName,
		Mode:     provision.PSK, PSKID: accountIdentities[serverAccount], PSKKey: provision.NewKey([]byte(d.stored[serverAccount])),
		BootstrapMode: provision.PSK, BootstrapPSKID: accountIdentities[bootstrapAccount],
		BootstrapPSKKey: provision.NewKey([]byte(d.stored[bootstrapAccount])),
	}
}

func (d *keyedDevice) check(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *keyedDevice) record(class wire.Class) []byte {
	raw, _, err := d.store.Get(d.env.Shards.Of(d.id), class, wire.EndpointKey(d.id), nil)
	d.check(err)
	return raw
}

func (d *keyedDevice) credentials() *endpoint.Credentials {
	c, err := endpoint.ParseCredentials(d.record(wire.ClassCredentials))
	d.check(err)
	return &c
}

func (d *keyedDevice) keyStatus() endpoint.KeyStatus {
	keys, err := endpoint.ReadKeyStatus(d.store, d.env.Shards.Of(d.id), d.id)
	d.check(err)
	return keys
}

// noteKeys remembers the server's newest keys, and returns them.
func (d *keyedDevice) noteKeys() [2]string {
	p, err := endpoint.ParseProvision(d.record(wire.ClassProvision))
	d.check(err)
	opened, err := p.Open(d.seal, wire.EndpointKey(d.id))
	d.check(err)
	newest := [2]string{string(opened.PSKKey.Bytes()), string(opened.BootstrapPSKKey.Bytes())}
	if newest[serverAccount] != "" {
		d.serials[serverAccount][newest[serverAccount]] = d.credentials().Serial
	}
	d.serials[bootstrapAccount][newest[bootstrapAccount]] = p.Serial
	return newest
}

// rotate does what dormouse credentials rotate does.
func (d *keyedDevice) rotate(withBootstrapKey bool) {
	number := len(d.serials[serverAccount])
	ev := &endpoint.RotateKeys{Key: fmt.Appendf(nil, "server key %05d", number), Reply: func(_ endpoint.Rotated, err error) {
		if err != keyring.ErrTooMany {
			d.check(err)
		}
	}}
	ev.WaitsForBackup = d.waitsForBackup
	if withBootstrapKey {
		ev.BootstrapKey = fmt.Appendf(nil, "bootstrap key %05d", number)
	}
	d.handle(ev)
	d.noteKeys()
	d.handle(&endpoint.Submit{Text: "deliverkeys", Reply: func(_ endpoint.OperationView, err error) { d.check(err) }})
}

func (d *keyedDevice) retire(allowsLockout bool) (failure error) {
	d.handle(&endpoint.RetireKeys{AllowsLockout: allowsLockout, Reply: func(err error) { failure = err }})
	return failure
}

func (d *keyedDevice) pathTo(account int) wire.ReturnPath {
	path := wire.ReturnPath{Peer: d.path.Peer, Listener: wire.SecureListener}
	if account == bootstrapAccount {
		path.Listener |= wire.BootstrapListener
	}
	return path
}

// works reports whether the server would accept a handshake with a key. It changes nothing.
func (d *keyedDevice) works(account int, key string) (isAccepted bool) {
	shard, err := endpoint.NewShard(d.env, d.env.Shards.Of(d.id))
	d.check(err)
	c, err := Load(shard, d.id, d.boot)
	d.check(err)
	secrets, err := dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: make([]byte, 48)}.Derive()
	d.check(err)
	s, err := session.New(session.Established{Secrets: secrets, Identity: accountIdentities[account], Sent: 1})
	d.check(err)
	var fx endpoint.Effects
	reply := func(err error) { isAccepted = err == nil }
	c.Handle(d.now, &endpoint.Establish{Session: s, Path: d.pathTo(account), Serial: d.serials[account][key], Reply: reply}, &fx)
	for _, reply := range fx.Replies {
		reply(nil)
	}
	return isAccepted
}

// powerOn runs the device until it is idle or loses power, and then lets a minute pass.
func (d *keyedDevice) powerOn() {
	d.working = d.stored
	account := serverAccount
	for d.visit(account) {
		account = 1 - account
	}
	d.advance(time.Minute)
}

// visit registers or bootstraps. It reports whether the device goes on to the other server.
func (d *keyedDevice) visit(account int) bool {
	if !d.survives() {
		return false
	}
	d.advance(time.Second)
	d.mid++
	d.path = d.pathTo(account)
	d.inbox = nil
	if d.working[account] == "" { // the account has no security
		d.path.Listener = 0
		d.cipher = nil
	} else {
		d.check(d.shakes(accountIdentities[account], d.serials[account][d.working[account]]))
	}
	next := &coap.Message{Code: coap.POST, MessageID: d.mid, Token: []byte{byte(d.mid)}}
	next.AddPath([2]string{"rd", "bs"}[account])
	next.AddString(coap.OptUriQuery, "ep="+testName)
	if account == serverAccount {
		next.AddString(coap.OptUriQuery, "lwm2m=1.1")
		next.Payload = []byte("</1/0>,</3/0>")
	}
	for isLast := false; d.survives(); {
		d.says(next)
		if isLast {
			return true
		}
		request := d.receive()
		if request == nil || !d.survives() {
			break
		}
		next, isLast = d.answer(request)
	}
	return false
}

// receive returns the next request in the current session, or nil.
func (d *keyedDevice) receive() *coap.Message {
	d.advance(time.Second)
	for len(d.inbox) > 0 {
		payload := d.open(d.inbox[0].Payload)
		d.inbox = d.inbox[1:]
		if payload == nil {
			continue
		}
		var m coap.Message
		d.check(coap.Parse(payload, &m))
		if m.Code.IsRequest() {
			return &m
		}
	}
	return nil
}

// open returns the message in a datagram, or nil if the current session has none in it.
func (d *keyedDevice) open(datagram []byte) []byte {
	header, fragment, _, err := dtlsrec.ParseHeader(datagram, 0)
	if d.cipher == nil && err != nil {
		return datagram
	}
	if d.cipher == nil || err != nil {
		return nil
	}
	payload, kind, err := d.cipher.Open(nil, header, fragment)
	if err != nil || kind != dtlsrec.TypeApplicationData {
		return nil
	}
	return payload
}

func (d *keyedDevice) answer(request *coap.Message) (response *coap.Message, isLast bool) {
	response = &coap.Message{Type: coap.Acknowledgement, Code: coap.Changed, MessageID: request.MessageID, Token: request.Token}
	switch {
	case request.Code == coap.GET && d.discovered == "":
		response.Code = coap.MethodNotAllowed
	case request.Code == coap.GET:
		response.Code = coap.Content
		response.Payload = []byte(d.discovered)
		response.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	case request.Code == coap.DELETE:
		response.Code = coap.Deleted
	case request.Path() == d.refusedPath:
		response.Code = coap.MethodNotAllowed
	case request.Path() == "1/0/9":
		d.triggers++
		isLast = !d.ignoresTrigger
	case request.Path() == "bs":
		d.stored = d.working
		isLast = true
	default:
		d.takeKeys(request.Payload)
	}
	return response, isLast
}

func (d *keyedDevice) takeKeys(payload []byte) {
	for account, keys := range d.serials {
		for key := range keys {
			if bytes.Contains(payload, []byte(key)) {
				d.working[account] = key
			}
		}
	}
	if d.storesAtOnce {
		d.stored = d.working
	}
}

// disturb changes the leader or rotates again, each with a small probability.
func (d *keyedDevice) disturb(r *rand.Rand) {
	const maxRotations = 4
	switch n := r.IntN(30); {
	case n < 3:
		d.crash()
	case n < 5 && len(d.serials[serverAccount]) <= maxRotations:
		d.rotate(n == 3)
	}
}
