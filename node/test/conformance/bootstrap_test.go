package conformance

import (
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"dormouse/bench/device"
	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
)

// noSec are the fields of a device without security; the values are those of the ETS.
const noSec = `"securityMode":"NO_SEC","registrationLifetime":86400`

// The requests of a bootstrap whose device has its account at /0/0 and nothing else.
const (
	first   = "GET / 2.05, PUT /0/1 2.04, PUT /1/0 2.04, POST /bs 2.04"
	first10 = "GET / 4.05, DELETE /0 2.02, DELETE /1 2.02, DELETE /2 2.02, PUT /0/1 2.04, PUT /1/0 2.04, POST /bs 2.04"
)

func TestOMA0(t *testing.T) {
	t.Parallel()
	for _, o := range since10 {
		for _, instance := range []uint16{0, 1} {
			t.Run(fmt.Sprintf("%s with its account at %d", o.Version, instance), func(t *testing.T) {
				t.Parallel()
				at, want, fields := "/0/1", first, noSec
				switch {
				case o.Version == lwm2m.V1_0 && instance == 1: // without a Discover the operator must know
					at, want, fields = "/0/2", strings.ReplaceAll(first10, "/0/1", "/0/2"), noSec+`,"securityInstanceOffset":2`
				case o.Version == lwm2m.V1_0:
					want = first10
				case instance == 1:
					at, want = "/0/0", strings.ReplaceAll(first, "/0/1", "/0/0")
				}
				w := announced(t, common, o, account{instance: instance}, fields)
				w.until(device.Registered, 1)
				if got := w.asked(); got != want {
					t.Errorf("asked %s, want %s", got, want)
				}
				w.has(fmt.Sprintf("/0/%d/1", instance), lwm2m.Boolean(true))
				w.has(at+"/0", lwm2m.String("coap://"+common.coap().String()))
				w.has(at+"/2", lwm2m.Integer(3))
				w.has(at+"/10", lwm2m.Integer(1))
				w.has("/1/0/0", lwm2m.Integer(1))
				w.has("/1/0/1", lwm2m.Integer(86400))
				w.reads("read /3/0/2", w.name)
			})
		}
	}
}

func TestOMA1(t *testing.T) {
	t.Parallel()
	for _, o := range since10 {
		t.Run(o.Version.String(), func(t *testing.T) {
			t.Parallel()
			w := announced(t, common, o, account{secure: true}, `"securityMode":"PSK_GENERATED"`)
			w.until(device.Registered, 1)
			if w.at.Identity != w.name || string(w.at.Key()) == string(pskKey) || len(w.at.Key()) < 16 {
				t.Errorf("registered as %q with a key of %d bytes", w.at.Identity, len(w.at.Key()))
			}
			w.reads("read /3/0/2", w.name)
		})
	}
}

// A device that is bootstrapped again loses what it had, and keeps its account.
func TestOMA4(t *testing.T) {
	t.Parallel()
	w := announced(t, common, v11, account{}, noSec)
	w.until(device.Registered, 1)
	w.asked()
	w.trigger("bootstrap")
	w.until(device.Registered, 1)
	const want = "POST /1/0/9 2.04, GET / 2.05, DELETE /0/1 2.02, DELETE /1 2.02, PUT /0/1 2.04, PUT /1/0 2.04, POST /bs 2.04"
	if got := w.asked(); got != want {
		t.Errorf("asked %s, want %s", got, want)
	}
	w.has("/0/0/1", lwm2m.Boolean(true))
}

// The order is the client's: told to, it asks the bootstrap server, and registers then.
func TestOMA5(t *testing.T) {
	t.Parallel()
	for _, o := range since11 {
		t.Run(o.Version.String(), func(t *testing.T) {
			t.Parallel()
			w := announced(t, common, o, account{secure: true}, noSec)
			w.until(device.Registered, 1)
			w.trigger("bootstrap")
			w.until(device.Bootstrapped, 2)
			w.until(device.Registered, 2)
			var types []string
			for _, e := range w.told() {
				types = append(types, strings.TrimPrefix(e.Type, "c8y_LWM2MDevice"))
			}
			const want = "Registration BootstrapEnd BootstrapStart Registration BootstrapEnd BootstrapStart"
			if got := strings.Join(types, " "); got != want {
				t.Errorf("told %s, want %s", got, want)
			}
		})
	}
}

// A device that has a server uses it, and asks for no bootstrap.
func TestOMA6(t *testing.T) {
	t.Parallel()
	w := announced(t, common, v11, account{}, noSec)
	w.until(device.Registered, 1)
	w.submit("execute /3/0/4")
	w.until(device.Rebooted, 1)
	w.until(device.Registered, 2)
	if n := w.happened(device.Bootstrapped); n != 1 {
		t.Errorf("bootstrapped %d times", n)
	}
}

// The server that a device was given does not answer: it comes back, and gets another.
func TestOMA7(t *testing.T) {
	t.Parallel()
	nobody, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	check(t, err)
	defer nobody.Close()
	w := announced(t, common, v11, account{}, noSec+fmt.Sprintf(`,"lwm2mServerUri":"coap://%s"`, nobody.LocalAddr()))
	w.mute = fmt.Sprint("coap://", nobody.LocalAddr())
	w.until(device.Bootstrapped, 1)
	_, err = common.api.Expect(http.StatusOK, http.MethodPut, platform.RegistrationsPath+"/"+w.name, `{"lwm2mServerUri":null}`)
	if err != nil {
		_, err = common.api.Expect(http.StatusOK, http.MethodPut, platform.RegistrationsPath+"/"+w.name, fmt.Sprintf(`{"lwm2mServerUri":"coap://%s"}`, common.coap()))
	}
	check(t, err)
	w.until(device.Registered, 1)
	if n := w.happened(device.Bootstrapped); n != 2 {
		t.Errorf("bootstrapped %d times", n)
	}
}

// What was written is read back where the log level is VERBOSE: with two servers the
// access control lists, too.
func TestOMA8(t *testing.T) {
	t.Parallel()
	servers := fmt.Sprintf(`"securityMode":"NO_SEC","logLevel":"VERBOSE","servers":[{"uri":"coap://%s","shortServerId":1},{"uri":"coap://192.0.2.1","shortServerId":2}]`, common.coap())
	w := announced(t, common, v11, account{}, servers)
	w.until(device.Registered, 1)
	got := w.asked()
	if !strings.HasSuffix(got, "GET /1 2.05, GET /2 2.05, POST /bs 2.04") {
		t.Errorf("asked %s", got)
	}
	w.has("/0/2/10", lwm2m.Integer(2))
	w.has("/1/1/0", lwm2m.Integer(2))
}

// A device that finds its configuration inconsistent says so at the end. That is told, and
// the next bootstrap is served.
func TestOMA9(t *testing.T) {
	t.Parallel()
	w := announced(t, common, v11, account{}, noSec)
	finished := make(chan coap.Code, 2)
	codes := []coap.Code{coap.NotAcceptable, coap.Changed}
	c := raw(t, common, func(m *coap.Message) exchange.Answer {
		switch m.Code {
		case coap.GET:
			return exchange.Answer{Code: coap.Content, Format: lwm2m.FormatLink, Payload: []byte(`</>;lwm2m=1.1,</0/1/>`)}
		case coap.POST:
			code := codes[0]
			codes = codes[1:]
			finished <- code
			return exchange.Answer{Code: code, Format: none}
		}
		return exchange.Answer{Code: coap.Changed, Format: none}
	})
	for range 2 {
		a, err := c.Exchange(c.New(coap.Confirmable, coap.POST, "bs", "ep="+w.name, "pct=112"))
		check(t, err)
		if a.Code != coap.Changed {
			t.Fatalf("answered %s %s", a.Code, a.Payload)
		}
		code := <-finished
		eventually(t, func() error {
			newest := w.told()[0]
			if code == coap.NotAcceptable && newest.Type == "c8y_LWM2MDeviceBootstrapFailure" && strings.Contains(newest.Text, "4.06") ||
				code == coap.Changed && newest.Type == "c8y_LWM2MDeviceBootstrapEnd" {
				return nil
			}
			return fmt.Errorf("after %s: %s %s", code, newest.Type, newest.Text)
		})
	}
}

// Nothing is asked twice of a device that has heard it, whichever datagram is lost.
func TestBootstrapWithLosses(t *testing.T) {
	t.Parallel()
	for _, secure := range []bool{false, true} {
		t.Run(fmt.Sprintf("secure=%v", secure), func(t *testing.T) {
			t.Parallel()
			w := announced(t, common, v11, account{secure: secure}, noSec)
			w.lossy = true
			w.until(device.Registered, 1)
			if got := w.asked(); got != first {
				t.Errorf("asked %s, want %s", got, first)
			}
		})
	}
}

// All in one answer, without the account that the device names.
func TestOMA12(t *testing.T) {
	t.Parallel()
	w := announced(t, common, v12, account{}, noSec)
	c := raw(t, common, nil)
	for _, f := range []lwm2m.Format{lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR, lwm2m.FormatLwM2MCBOR} {
		m := c.New(coap.Confirmable, coap.GET, "bspack", "ep="+w.name, "acc=</0/0>")
		m.AddUint(coap.OptAccept, uint32(f))
		a, err := c.Exchange(m)
		check(t, err)
		nodes, err := content.Decode(a.ContentFormat(), lwm2m.Path{}, a.Payload, content.Options{Types: model.Core().Types(nil)})
		if a.Code != coap.Content || a.ContentFormat() != f || err != nil {
			t.Fatalf("%s: %s %s, %v", f, a.Code, a.ContentFormat(), err)
		}
		found := map[string]lwm2m.Value{}
		for _, n := range nodes {
			found[n.Path.String()] = n.Value
			if path("/0/0").Contains(n.Path) {
				t.Errorf("%s: the account is written over", n.Path)
			}
		}
		if uri := found["/0/1/0"].Text(); uri != "coap://"+common.coap().String() || found["/1/0/1"].Int() != 86400 {
			t.Errorf("%s: %v", f, nodes)
		}
	}
}
