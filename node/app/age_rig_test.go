package app_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/session"
	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/senml"
	"dormouse/codec/wire"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/ops/clock"
)

// agingNode is a whole node on the simulated clock of package synctest. Its data and its devices outlive restarts.
type agingNode struct {
	caller
	*app.App
	app.Socketless
	data    string
	log     bytes.Buffer // of the current run; read it only after synctest.Wait
	devices []*agingDevice
	outbox  chan shell.Out
}

// newAgingNode skips the test outside make age. Pools of the process must not pass objects from real nodes to
// simulated ones, so these tests need a process of their own.
func newAgingNode(t *testing.T) *agingNode {
	if os.Getenv("AGE") == "" {
		t.Skip("make age runs this test")
	}
	return &agingNode{data: t.TempDir()}
}

// RoundTrip serves a request of the API inside the process.
func (n *agingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	w, served := httptest.NewRecorder(), httptest.NewRequest(r.Method, r.URL.RequestURI(), r.Body)
	served.Host, served.Header, served.ContentLength = r.Host, r.Header, r.ContentLength
	n.API.ServeHTTP(w, served)
	return w.Result(), nil
}

// runAt waits until the simulated clock shows the given time, and then runs the node for the duration of work.
func (n *agingNode) runAt(t *testing.T, at time.Time, work func()) {
	<-time.After(time.Until(at))
	c := settings(n.data)
	c.HTTP, c.CoAP, c.CoAPS, c.BootstrapCoAP, c.BootstrapCoAPS, c.Downloads.HTTP, c.Downloads.HTTPS = "", nil, nil, nil, nil, "", ""
	c.Shards = 2
	n.log.Reset()
	n.App = must[*app.App](t)(app.New(c, app.Options{
		PasswordCost: apptest.PasswordCost, RaftTick: time.Second, Logger: slog.New(slog.NewTextHandler(&n.log, nil)), Store: small,
		Linger: -1,
	}))
	defer func() { check(t, n.Stop()) }()
	n.outbox = make(chan shell.Out, 256)
	n.Socketless = must[app.Socketless](t)(n.StartSocketless(func(path wire.ReturnPath, datagram []byte) {
		n.outbox <- shell.Out{Path: path, Payload: bytes.Clone(datagram)}
	}))
	n.caller = caller{t, apptest.NewAPI("localhost")}
	n.api.Client = &http.Client{Transport: n}
	work()
}

// pass lets simulated time pass, during which the devices respond to the server.
func (n *agingNode) pass(d time.Duration) {
	for end := time.After(d); ; {
		select {
		case out := <-n.outbox:
			if i := slices.IndexFunc(n.devices, func(d *agingDevice) bool { return d.path.Peer == out.Path.Peer }); i >= 0 {
				n.devices[i].receive(out.Payload)
			}
		case <-end:
			synctest.Wait()
			return
		}
	}
}

func (n *agingNode) confirmClock() {
	n.post(clock.ConfirmPath, `{"time":%q}`, time.Now().UTC().Format(time.DateOnly))
}

// modelReading is a value that the server must have, with its time in Unix seconds.
type modelReading struct {
	second int64
	value  float64
}

// agingDevice is a device in queue mode. It remembers the readings that the server has acknowledged.
type agingDevice struct {
	node     *agingNode
	name     string
	isSecure bool
	path     wire.ReturnPath
	readings []modelReading

	serial       uint64 // of the credentials
	cid          ids.CID
	cipher       *dtlsrec.Cipher
	sequence     uint64
	messageID    uint16
	acknowledged bool
}

func (n *agingNode) addDevice(name string, isSecure bool) *agingDevice {
	d := &agingDevice{node: n, name: name, isSecure: isSecure, serial: uint64(time.Now().UnixMilli())}
	n.devices = append(n.devices, d)
	d.path.Peer = netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(len(n.devices))}), 1000)
	if isSecure {
		d.path.Listener = 128 // the first DTLS listener
		d.tell(func(reply func(error)) endpoint.Event {
			return &endpoint.SetCredentials{Endpoint: name, Identity: name, Key: make([]byte, 16), Reply: func(_ []string, err error) { reply(err) }}
		})
	}
	return d
}

func (d *agingDevice) id() ids.Endpoint { return d.node.Env.Key.Endpoint(d.name) }

func (d *agingDevice) tell(event func(reply func(error)) endpoint.Event) {
	done := make(chan error, 1)
	check(d.node.t, d.node.Post(d.id(), event(func(err error) { done <- err })))
	check(d.node.t, <-done)
}

// register sends a Register from a new port, as after a change of a NAT's binding. A secure device also gets a new session.
func (d *agingDevice) register() {
	t, env, port := d.node.t, d.node.Env, d.path.Peer.Port()+1
	if d.path.Peer = netip.AddrPortFrom(d.path.Peer.Addr(), port); d.isSecure {
		d.cid, d.sequence = env.Key.NewCID(env.Shards.Of(d.id()), uint32(port)), 0
		secrets := dtlsrec.Secrets{Suite: dtlsrec.CCM8, Master: bytes.Repeat([]byte{byte(port), byte(port >> 8)}, 24)}
		d.cipher = must[*dtlsrec.Cipher](t)(dtlsrec.NewCipher(secrets, false))
		live, err := session.New(session.Established{Secrets: secrets, Identity: d.name, Local: d.cid, HasLocal: true, Sent: 1, Window: dtlsrec.FullWindow(0)})
		check(t, err)
		d.tell(func(reply func(error)) endpoint.Event {
			return &endpoint.Establish{Session: live, Path: d.path, Serial: d.serial, Reply: reply}
		})
	}
	d.post("rd", lwm2m.FormatLink, []byte(`</1/0>,</3/0>,</3303/0>,</10266/1>`), "ep="+d.name, "lt=90000", "lwm2m=1.1", "b=U", "Q")
}

// send sends values, and adds the numbers among them to the model.
func (d *agingDevice) send(values ...lwm2m.Node) {
	for _, v := range values {
		if at, _ := v.At.Resolve(time.Now()); v.Value.Kind() == lwm2m.KindFloat {
			d.readings = append(d.readings, modelReading{at.Unix(), v.Value.Float64()})
		}
	}
	d.post("dp", lwm2m.FormatSenMLCBOR, must[[]byte](d.node.t)(senml.AppendCBOR(nil, lwm2m.Path{}, values, "")))
}

// post sends a request that must succeed within a second.
func (d *agingDevice) post(path string, format lwm2m.Format, payload []byte, query ...string) {
	d.messageID, d.acknowledged = d.messageID+1, false
	m := &coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: d.messageID, Token: []byte{byte(d.messageID)}, Payload: payload}
	m.AddPath(path)
	m.AddUint(coap.OptContentFormat, uint32(format))
	for _, parameter := range query {
		m.AddString(coap.OptUriQuery, parameter)
	}
	d.transmit(m)
	if d.node.pass(time.Second); !d.acknowledged {
		d.node.t.Fatalf("%s: the request to /%s has failed at %v\n%s", d.name, path, time.Now(), &d.node.log)
	}
}

func (d *agingDevice) transmit(m *coap.Message) {
	datagram := must[[]byte](d.node.t)(m.Append(nil))
	if d.sequence++; d.isSecure {
		datagram = d.cipher.Seal(nil, dtlsrec.TypeApplicationData, session.Epoch, d.sequence, d.cid[:], datagram)
	}
	d.node.Receive(d.path, datagram)
}

func (d *agingDevice) receive(datagram []byte) {
	if d.isSecure {
		header, fragment, _, err := dtlsrec.ParseHeader(datagram, 0)
		check(d.node.t, err)
		datagram, _, err = d.cipher.Open(nil, header, fragment)
		check(d.node.t, err)
	}
	var m coap.Message
	check(d.node.t, coap.Parse(datagram, &m))
	if m.Type != coap.Confirmable {
		d.acknowledged = d.acknowledged || m.MessageID == d.messageID && m.Code.IsSuccess()
		return
	}
	response := &coap.Message{Type: coap.Acknowledgement, Code: coap.NotFound, MessageID: m.MessageID, Token: m.Token}
	if m.Code == coap.POST { // an Execute
		response.Code = coap.Changed
	}
	d.transmit(response)
}

// stored returns the device's measurements according to the API, oldest first.
func (d *agingDevice) stored() (list []modelReading) {
	path := fmt.Sprint(platform.MeasurementsPath, "?pageSize=2000&source=", d.id().Object())
	check(d.node.t, d.node.api.Each(path, "measurements", func(item []byte) error {
		var m struct {
			Time        time.Time
			Heat, Meter map[string]struct{ Value float64 }
		}
		err := json.Unmarshal(item, &m)
		for _, fragment := range []map[string]struct{ Value float64 }{m.Heat, m.Meter} {
			for _, s := range fragment {
				list = append(list, modelReading{m.Time.Unix(), s.Value})
			}
		}
		return err
	}))
	return list
}
