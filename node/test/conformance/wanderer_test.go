package conformance

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// wanderer is a simulated device that goes from its bootstrap server to the server that it
// is given, with a socket and a session for each. It runs while the test waits for it, and
// where nothing comes its clock goes to what is due next.
type wanderer struct {
	handle
	name   string
	device *device.Client
	ahead  time.Duration
	at     device.Contact
	conn   *net.UDPConn
	link   *secure.Link
	events []device.Event
	mute   string // the URI of a server that never answers, for which nobody need wait

	bootstrapURI string

	// lossy: each third datagram is lost, both ways, and time passes as it does.
	lossy bool
	count int
}

// lost reports that the next datagram is.
func (w *wanderer) lost() bool {
	w.count++
	return w.lossy && w.count%3 == 0
}

// The device's time goes on when so many reads in a row found nothing. A stall of the process
// ends only one of them, so the device does not give up an answer that the node could not send yet.
const (
	idleReads = 5
	idleRead  = 100 * time.Millisecond
)

// account is how a device reaches the bootstrap server.
type account struct {
	secure   bool
	instance uint16 // of its Security object
}

// announced registers a device with the fields, beside those of its account, and is that
// device.
func announced(t *testing.T, n *node, o device.Options, a account, fields string) *wanderer {
	t.Helper()
	w := &wanderer{handle: handle{t: t, node: n}, name: endpoint(t)}
	o.Account = a.instance
	o.Bootstrap = "coap://" + n.app.BootstrapCoAP()[0].String()
	if a.secure {
		o.Bootstrap = "coaps://" + n.app.BootstrapCoAPS()[0].String()
		o.Credential = func(name string) device.Credential {
			return device.Credential{Endpoint: name, Identity: identityOf(name), Key: pskKey}
		}
		fields += fmt.Sprintf(`,"bootstrapSecurityMode":"PSK","bootstrapPskId":%q,"bootstrapPskKey":"%x"`, identityOf(w.name), pskKey)
	}
	w.bootstrapURI = o.Bootstrap
	reply, err := n.api.Expect(http.StatusCreated, http.MethodPost, platform.RegistrationsPath, fmt.Sprintf(`{"endpointId":%q,%s}`, w.name, fields))
	check(t, err)
	f, err := platform.ParseFragments(reply.Body)
	check(t, err)
	id, err := f.Text("id")
	check(t, err)
	w.id, err = ids.ParseObject(id)
	check(t, err)
	o.Listen = func(e device.Event) { w.events = append(w.events, e) }
	product, err := device.NewProduct(o)
	check(t, err)
	w.device = product.Client(w.name, 1, time.Now())
	t.Cleanup(func() {
		if w.conn != nil {
			_ = w.conn.Close()
		}
	})
	return w
}

// until lets the device live until an event has happened n times.
func (w *wanderer) until(kind device.EventKind, n int) {
	w.t.Helper()
	for end := time.Now().Add(patience); w.happened(kind) < n; {
		if time.Now().After(end) {
			w.t.Fatalf("%s: %d times %s, want %d; %s", w.name, w.happened(kind), kind, n, w.asked())
		}
		w.step()
	}
}

func (w *wanderer) happened(kind device.EventKind) (n int) {
	for _, e := range w.events {
		if e.Kind == kind {
			n++
		}
	}
	return n
}

// step waits for a datagram for a while, and lets time pass where none comes.
func (w *wanderer) step() {
	due := w.device.Deadline()
	if now := time.Now().Add(w.ahead); !due.IsZero() && !now.Before(due) {
		w.gives(w.device.Tick(now))
		return
	}
	buffer := make([]byte, 4096)
	n, err := 0, os.ErrDeadlineExceeded
	reads := idleReads
	if w.isBeingBootstrapped() { // the node may be waiting for its disk before it sends the next request
		reads *= 20
	}
	for i := 0; i < reads && (w.mute == "" || w.at.URI != w.mute) && errors.Is(err, os.ErrDeadlineExceeded); i++ {
		_ = w.conn.SetReadDeadline(time.Now().Add(idleRead))
		n, err = w.conn.Read(buffer)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded) && !w.lossy:
		w.ahead += max(0, time.Until(due)-w.ahead)
	case err == nil && !w.lost():
		for _, b := range opened(w.link, buffer[:n]) {
			w.gives(w.device.Handle(time.Now().Add(w.ahead), b))
		}
	}
}

// isBeingBootstrapped reports whether the last thing that the device did was to serve a request of the bootstrap server.
func (w *wanderer) isBeingBootstrapped() bool {
	if w.at.URI != w.bootstrapURI || len(w.events) == 0 {
		return false
	}
	last := w.events[len(w.events)-1]
	return last.Kind == device.Served && methods[last.Method] != "POST" // a POST is the Bootstrap-Finish
}

// gives sends what the device says to whom it speaks now.
func (w *wanderer) gives(datagrams [][]byte) {
	w.t.Helper()
	if to := w.device.Contact(); to != w.at {
		w.turn(to)
	}
	for _, b := range datagrams {
		if !w.lost() {
			_, _ = w.conn.Write(sealed(w.link, b))
		}
	}
}

func (w *wanderer) turn(to device.Contact) {
	w.t.Helper()
	u, err := url.Parse(to.URI)
	check(w.t, err)
	if w.conn != nil {
		_ = w.conn.Close()
	}
	conn, err := net.Dial("udp", u.Host)
	check(w.t, err)
	w.at, w.conn, w.link = to, conn.(*net.UDPConn), nil
	if to.Identity != "" {
		w.link, err = connect(conn, to.Identity, to.Key(), secure.Options{})
		check(w.t, err)
	}
}

// asked are the requests that the device has served since the last call, with the codes of
// its answers.
func (w *wanderer) asked() string {
	var list []string
	for _, e := range w.events {
		if e.Kind == device.Served {
			list = append(list, fmt.Sprintf("%s %s %s", methods[e.Method], e.Path, e.Code))
		}
	}
	w.events = nil
	isRetransmission := func(a, b string) bool { return a == b && strings.HasPrefix(a, "GET ") } // a device serves such a Read again
	return strings.Join(slices.CompactFunc(list, isRetransmission), ", ")
}

// has checks what the device has at a path.
func (w *wanderer) has(p string, want lwm2m.Value) {
	w.t.Helper()
	if got := w.device.Tree().Value(path(p), time.Now().Add(w.ahead)); !got.Equal(want) {
		w.t.Errorf("%s is %q, want %q", p, got, want)
	}
}

// reads lets the server read the device, which lives meanwhile.
func (w *wanderer) reads(text, want string) {
	w.t.Helper()
	op := w.submit(text)
	for end := time.Now().Add(patience); w.status(op) != platform.Successful && time.Now().Before(end); {
		w.step()
	}
	if o := w.ended(op); !strings.Contains(string(o.Results), want) {
		w.t.Errorf("%s: %s", text, o.Results)
	}
}

// trigger tells the device by the API to do something.
func (w *wanderer) trigger(what string) {
	w.t.Helper()
	_, err := w.node.api.Expect(http.StatusCreated, http.MethodPost, platform.DevicesPath+"/"+w.name+"/"+what, "")
	check(w.t, err)
}

// told are the types of the events of the device, the newest first, and their texts.
func (h handle) told() (list []platform.EventJSON) {
	h.t.Helper()
	check(h.t, h.node.api.Each(platform.EventsPath+"?source="+h.id.String(), platform.EventsList, func(item []byte) error {
		e, err := apptest.Decode[platform.EventJSON](item)
		list = append(list, e)
		return err
	}))
	return list
}

// raw is a client that a test answers for, at the bootstrap server.
func raw(t *testing.T, n *node, answer func(*coap.Message) exchange.Answer) *apptest.Client {
	t.Helper()
	c, err := apptest.Dial(n.app.BootstrapCoAP()[0], answer)
	check(t, err)
	t.Cleanup(func() { check(t, c.Close()) })
	return c
}
