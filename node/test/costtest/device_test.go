//go:build !race

package costtest

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/senml"
	"dormouse/codec/wire"
)

// device is a thermometer in queue mode, which has a DTLS session with a pre-shared key and a Connection ID.
type device struct {
	cluster *cluster
	name    string
	path    wire.ReturnPath
	cid     ids.CID
	cipher  *dtlsrec.Cipher

	sequence  uint64 // of the last DTLS record
	messageID uint16
	location  string
	token     []byte // of the server's observation
}

var temperature = lwm2m.NewPath(3303, 0, 5700)

// connect creates device number n, gives it credentials and a session, and registers it.
func connect(c *cluster, n int) *device {
	d := &device{cluster: c, name: fmt.Sprintf("urn:imei:86%013d", n)}
	d.path.Peer = netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, 1}), uint16(1000+n))
	d.path.Listener = 128 // the first DTLS listener
	id := c.env.Key.Endpoint(d.name)
	d.cid = c.env.Key.NewCID(c.env.Shards.Of(id), uint32(n))
	secrets := dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: bytes.Repeat([]byte{byte(n), byte(n >> 8)}, 24)}
	live, err := session.New(session.Established{
		Secrets: secrets, Identity: d.name, Local: d.cid, HasLocal: true, Sent: 1, Window: dtlsrec.FullWindow(0),
	})
	check(c.t, err)
	d.cipher, err = dtlsrec.NewCipher(secrets, false)
	check(c.t, err)
	check(c.t, c.shell.Post(id, &endpoint.SetCredentials{
		Endpoint: d.name, Identity: d.name, Key: make([]byte, 16), Reply: func(_ []string, err error) { c.succeeds(err) },
	}))
	check(c.t, c.shell.Post(id, &endpoint.Establish{Session: live, Path: d.path, Serial: uint64(time.Now().UnixMilli()), Reply: c.succeeds}))
	return d
}

// confirmable returns a new confirmable message with a token of four bytes.
func (d *device) confirmable(code coap.Code) *coap.Message {
	d.messageID++
	return &coap.Message{Type: coap.Confirmable, Code: code, MessageID: d.messageID, Token: []byte{1, 2, 3, byte(d.messageID)}}
}

func (d *device) register() *coap.Message {
	m := d.confirmable(coap.POST)
	m.AddPath("rd")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	for _, parameter := range []string{"ep=" + d.name, "lt=86400", "lwm2m=1.1", "b=U", "Q"} {
		m.AddString(coap.OptUriQuery, parameter)
	}
	m.Payload = []byte(`</>;rt="oma.lwm2m";ct=112,</1/0>,</3/0>,</5/0>,</3303/0>`)
	return m
}

func (d *device) update() *coap.Message {
	m := d.confirmable(coap.POST)
	m.AddPath(d.location)
	return m
}

func (d *device) send() *coap.Message {
	return d.withReading(d.emptySend())
}

func (d *device) emptySend() *coap.Message {
	m := d.confirmable(coap.POST)
	m.AddPath("dp")
	return m
}

// sendEight returns a Send of eight values, each of which becomes a measurement of its own type.
func (d *device) sendEight() *coap.Message {
	values := make([]lwm2m.Node, 8)
	for i := range values {
		values[i] = lwm2m.Node{Path: lwm2m.NewPath(3303, uint16(i), 5601), Value: lwm2m.Float(10.5 + float64(d.messageID))}
	}
	return d.withValues(d.emptySend(), lwm2m.Path{}, values...)
}

// upload returns a Send of 96 varying readings, which follow those of the device's previous upload.
func (d *device) upload() *coap.Message {
	values := make([]lwm2m.Node, 96)
	for i := range values {
		n := int(d.messageID)*len(values) + i
		at := time.Date(2026, 12, 31, 0, n, 0, 0, time.UTC)
		values[i] = lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(80+n*n%37) / 4), At: lwm2m.Stamp(at.UnixNano())}
	}
	return d.withValues(d.emptySend(), temperature, values...)
}

func (d *device) notification() *coap.Message {
	m := d.confirmable(coap.Content)
	m.Token = d.token
	m.AddUint(coap.OptObserve, uint32(d.messageID))
	return d.withReading(m)
}

// withReading makes a new temperature the payload of m.
func (d *device) withReading(m *coap.Message) *coap.Message {
	return d.withValues(m, lwm2m.Path{}, lwm2m.Node{Path: temperature, Value: lwm2m.Float(20.5 + float64(d.messageID))})
}

func (d *device) withValues(m *coap.Message, base lwm2m.Path, values ...lwm2m.Node) *coap.Message {
	payload, err := senml.AppendCBOR(nil, base, values, "")
	check(d.cluster.t, err)
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLCBOR))
	m.Payload = payload
	return m
}

// encrypt returns the datagram that carries m.
func (d *device) encrypt(m *coap.Message) []byte {
	plain, err := m.Append(nil)
	check(d.cluster.t, err)
	d.sequence++
	return d.cipher.Seal(nil, dtlsrec.TypeApplicationData, session.Epoch, d.sequence, d.cid[:], plain)
}

// receive handles a datagram from the server. It reports whether the datagram acknowledges the device's last
// message. The only requests that it expects are those that begin an observation.
func (d *device) receive(datagram []byte) (acknowledged bool) {
	t := d.cluster.t
	header, fragment, _, err := dtlsrec.ParseHeader(datagram, 0)
	check(t, err)
	plain, _, err := d.cipher.Open(nil, header, fragment)
	check(t, err)
	var m coap.Message
	check(t, coap.Parse(plain, &m))
	if m.Type == coap.Acknowledgement && m.MessageID == d.messageID && (m.Code.IsSuccess() || m.Code == coap.Empty) {
		if m.Code == coap.Created {
			d.location = m.LocationPath()
		}
		return true
	}
	if _, observes := m.Observe(); m.Code != coap.GET || !observes {
		t.Fatalf("%s has received %v %v /%s %q", d.name, m.Type, m.Code, m.Path(), m.Payload)
	}
	d.token = slices.Clone(m.Token)
	response := &coap.Message{Type: coap.Acknowledgement, Code: coap.Content, MessageID: m.MessageID, Token: m.Token}
	response.AddUint(coap.OptObserve, 0)
	d.cluster.guard.Receive(d.path, d.encrypt(d.withReading(response)))
	return false
}
