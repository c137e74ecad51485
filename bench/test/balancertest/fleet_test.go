package balancertest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/chaos/history"
	"dormouse/bench/chaos/swarm"
	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/ports"
	"dormouse/internal/util/timing"
)

// With these numbers, each node gets devices of each kind.
const (
	dtlsDevices   = 5 * maxNodes
	streamDevices = maxNodes // on TCP, and as many on TLS
	sendInterval  = 500 * time.Millisecond
)

// fleet is devices on DTLS with Connection ID, on TCP and on TLS, which send numbered values through the load balancers.
type fleet struct {
	*cluster
	names []string // by the device numbers of the history
	log   *history.Log
	stop  func()
}

// alwaysAlive tells the swarm that its only server, the load balancer, never fails.
type alwaysAlive struct{}

func (alwaysAlive) Alive(int) (time.Time, bool) { return time.Time{}, true }

func (c *cluster) startFleet() *fleet {
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(c.t.Context())
	f := &fleet{cluster: c, log: history.NewLog(time.Now(), history.DefaultMost, nil), stop: func() { cancel(); running.Wait() }}
	base := c.url(ports.Loopback)
	plain, secured := c.address(ports.Loopback, coapPort), c.address(ports.Loopback, coapsPort)
	check(c.t, api.MapTemperature(ctx, base))

	// The devices retransmit sooner than usual, which shortens the tests and causes more duplicates.
	s, err := swarm.Open(swarm.Options{
		CoAP: []netip.AddrPort{plain}, CoAPS: []netip.AddrPort{secured}, Nodes: alwaysAlive{}, Log: f.log,
		Devices: dtlsDevices, Secure: 1, Rate: 4 * dtlsDevices, MoveEvery: -1, AckTimeout: 400 * time.Millisecond, NumberValues: true,
	})
	check(c.t, err)
	c.t.Cleanup(func() { f.stop(); check(c.t, s.Close()) })
	credentials := s.Credentials()
	check(c.t, api.PostCredentials(ctx, base, dtlsDevices, func(i int) secure.Credential { return credentials[i] }))
	for i := range dtlsDevices {
		f.names = append(f.names, s.Endpoint(i))
	}
	running.Go(func() {
		if err := s.Run(ctx, nil); !errors.Is(err, context.Canceled) {
			c.t.Errorf("the DTLS devices have stopped: %v", err)
		}
	})

	var certificates secure.Certificates
	_, err = api.CompleteCertificates(ctx, base, &certificates)
	check(c.t, err)
	tlsName := func(i int) string { return fmt.Sprint("tls-", i) }
	check(c.t, api.RegisterX509(ctx, base, streamDevices, tlsName))
	connect := func(name string, o device.StreamOptions) {
		o.Goroutines = &running
		d := &streamDevice{name: name, number: uint32(len(f.names)), log: f.log}
		f.names = append(f.names, name)
		running.Go(func() {
			for timing.Sleep(ctx, sendInterval) {
				d.useConnection(ctx, o)
			}
		})
	}
	for i := range streamDevices {
		connect(fmt.Sprint("tcp-", i), device.StreamOptions{Server: plain})
	}
	f.awaitValues()
	for i := range streamDevices {
		connect(tlsName(i), device.StreamOptions{Server: secured, TLS: func() (*tls.Config, error) { return certificates.TLSConfig(tlsName(i)) }})
	}
	f.awaitValues()
	return f
}

// streamDevice is a device on TCP or TLS. It has no timeout, so it relies on HAProxy to close a dead connection.
type streamDevice struct {
	name          string
	number, value uint32
	log           *history.Log
}

// useConnection connects, registers, and sends each value once, until a request fails.
func (d *streamDevice) useConnection(ctx context.Context, o device.StreamOptions) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := make(chan coap.Code, 1)
	o.Listen = func(e device.StreamEvent) {
		var m coap.Message
		if e.Kind == device.StreamClosed {
			cancel()
		} else if e.Kind == device.StreamReceived && coap.Parse(e.Datagram, &m) == nil && m.Code.IsResponse() {
			responses <- m.Code
		}
	}
	conn := device.OpenStream(ctx, o)
	post := func(path string, format lwm2m.Format, payload string, query ...string) bool {
		m := coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: uint16(d.value), Token: fmt.Append(nil, d.value), Payload: []byte(payload)}
		m.AddString(coap.OptUriPath, path)
		m.AddUint(coap.OptContentFormat, uint32(format))
		for _, q := range query {
			m.AddString(coap.OptUriQuery, q)
		}
		datagram, _ := m.Append(nil) // the message is valid
		conn.Send(datagram)
		select {
		case code := <-responses:
			return code.IsSuccess()
		case <-ctx.Done():
			return false
		}
	}
	if !post("rd", lwm2m.FormatLink, "</1/0>,</3/0>,</3303/0>", "ep="+d.name, "lt=3600", "lwm2m=1.1", "b=T") {
		return
	}
	for timing.Sleep(ctx, sendInterval) {
		d.value++
		if !post("dp", lwm2m.FormatSenMLJSON, fmt.Sprintf(`[{"n":"/3303/0/5700","v":%d}]`, d.value)) {
			return
		}
		d.log.Add(history.Event{Kind: history.ValueAcknowledged, Device: d.number, Value: d.value})
	}
}

func (f *fleet) events() []history.Event {
	events, err := f.log.Events()
	check(f.t, err)
	return events
}

// awaitValues waits for two more acknowledged values of each device, because the first may have been under way.
func (f *fleet) awaitValues() {
	f.t.Helper()
	before := len(f.events())
	await(f.t, "all devices are served", func() error {
		counts := make([]int, len(f.names))
		for _, e := range f.events()[before:] {
			if e.Kind == history.ValueAcknowledged {
				counts[e.Device]++
			}
		}
		for i, count := range counts {
			if count < 2 {
				return fmt.Errorf("%s has had %d values acknowledged", f.names[i], count)
			}
		}
		return nil
	})
}

// storedValues returns how often each value of each device is stored.
func (f *fleet) storedValues() (stored []map[uint32]int, err error) {
	wanted := map[string]bool{}
	for _, name := range f.names {
		wanted[name] = true
	}
	objects, err := api.Find(f.t.Context(), f.url(ports.Loopback), wanted)
	if err != nil {
		return nil, err
	}
	for _, name := range f.names {
		var list struct {
			Measurements []struct {
				Temperature struct{ T struct{ Value float64 } } `json:"c8y_Temperature"`
			}
		}
		if err := f.get("/measurement/measurements?pageSize=2000&dateFrom=1970-01-01&source="+objects[name].String(), &list); err != nil {
			return nil, err
		}
		counts := map[uint32]int{}
		for _, m := range list.Measurements {
			counts[uint32(m.Temperature.T.Value)]++
		}
		stored = append(stored, counts)
	}
	return stored, nil
}

// verify stops the devices. It checks that each acknowledged value is stored once, and that the DTLS devices
// have kept their first session and their registration.
func (f *fleet) verify() {
	f.stop()
	var stored []map[uint32]int
	await(f.t, "the values are read", func() (err error) {
		stored, err = f.storedValues()
		return err
	})
	counts := map[history.Kind]int{}
	for _, e := range f.events() {
		counts[e.Kind]++
		if n := stored[e.Device][e.Value]; e.Kind == history.ValueAcknowledged && n != 1 {
			f.t.Errorf("the value %d of %s is stored %d times", e.Value, f.names[e.Device], n)
		}
	}
	for kind, want := range map[history.Kind]int{history.Shaken: dtlsDevices, history.Registered: dtlsDevices, history.Refused: 0, history.NonceReused: 0} {
		if counts[kind] != want {
			f.t.Errorf("the DTLS devices have had %d events %q, want %d", counts[kind], kind, want)
		}
	}
	f.t.Logf("%d values were acknowledged, and %d DTLS requests got no response", counts[history.ValueAcknowledged], counts[history.Unanswered])
}
