package app_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// awaitMeasured waits until the stored temperatures are exactly the wanted ones, which must be in ascending order.
func awaitMeasured(t *testing.T, api *apptest.API, want ...int) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		got, err := measured(api)
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("the measurements are %v, want %v", got, want)
		}
		return err
	}))
}

func sendTemperature(d *apptest.Device, value int) error {
	code, err := d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(float64(value))})
	if err == nil && code != coap.Changed {
		err = fmt.Errorf("the Send of %s has the response %s", d.Name, code)
	}
	return err
}

func (n node) wantSuccess(t *testing.T, device ids.Object, command, result string) {
	t.Helper()
	if op := n.run(t, device, command); op.Status != platform.Successful || !strings.Contains(op.Result, result) {
		t.Errorf("%s: %s %q %q, want the result %q", command, op.Status, op.Result, op.Failure, result)
	}
}

// meterDialer returns a function that connects the device "meter" over the transport "TCP" or "TLS". For TLS, it first
// adds the device with a certificate.
func (n node) meterDialer(t *testing.T, transport string) func() net.Conn {
	if transport == "TCP" {
		return func() net.Conn { return n.dialTCP(t) }
	}
	certificate := addCertified(t, n.api, trustNewCA(t, n.api, "management"), "meter")
	return func() net.Conn { return n.dialTLS(t, certificate) }
}

func TestDeviceOverTCPAndTLS(t *testing.T) {
	t.Parallel()
	for _, transport := range []string{"TCP", "TLS"} {
		t.Run(transport, func(t *testing.T) {
			t.Parallel()
			n := start(t, withTCP(settings(t.TempDir())), app.Options{})
			observeTemperatures(t, n)
			connect := n.meterDialer(t, transport)
			adapter := newTCPAdapter(t, connect())
			first := adapter.current
			d := must[*apptest.Device](t)(apptest.NewDevice(adapter.address, "meter"))
			t.Cleanup(func() { check(t, d.Close()) })
			setAndNotify := func(value float64) {
				d.Set(temperature, lwm2m.Float(value))
				check(t, d.Notify(temperature))
			}
			d.Set(temperature, lwm2m.Float(1))
			check(t, d.Register("b=T"))
			first.awaitObservation(t)
			setAndNotify(2)
			check(t, sendTemperature(d, 3))
			awaitMeasured(t, n.api, 1, 2, 3)

			id := n.object(t, d).ID
			n.wantSuccess(t, id, "read /3/0/0", "Apodemus")
			n.wantSuccess(t, id, "write /3/0/14 +01:00", "")
			n.wantSuccess(t, id, "execute /3/0/4", "")
			zone, executed := d.Value(lwm2m.NewPath(3, 0, 14)).Text(), d.Executed()
			if zone != "+01:00" || !slices.Equal(executed, []string{"/3/0/4"}) {
				t.Errorf("the device has the offset %q, and has executed %q", zone, executed)
			}
			messages := n.recorded(t, id.String(), "")
			if e := messages.find("Register"); e.Code != "2.01" || !e.TCP || e.Secure != (transport == "TLS") {
				t.Errorf("the Register is recorded as %+v", e)
			}
			if e := messages.find("Read"); e.Path != "/3/0/0" || e.Code != "2.05" {
				t.Errorf("the Read is recorded as %+v", e)
			}

			// A second connection replaces the first, and the observation returns without a Register.
			d.Set(temperature, lwm2m.Float(4))
			second := adapter.use(connect())
			update(t, d)
			first.wantAbort(t, "connected again")
			second.awaitObservation(t)
			setAndNotify(5)
			awaitMeasured(t, n.api, 1, 2, 3, 4, 5)

			// An operation waits while the device has no connection.
			check(t, second.Close())
			if !pollFor(func() bool { return n.counter(t, "dormouse_tcp_connections") == 0 }) {
				t.Fatal("the node still counts a connection")
			}
			queued := must[platform.Operation](t)(n.api.Submit(id, "read /3/0/0", ""))
			third := adapter.use(connect())
			update(t, d)
			third.awaitObservation(t)
			if op := must[platform.Operation](t)(n.api.Ended(queued.ID)); op.Status != platform.Successful {
				t.Errorf("the queued Read: %s %s", op.Status, op.Failure)
			}
		})
	}
}

func TestBlockwiseRegisterOverTCP(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	c := dial(t, newTCPAdapter(t, n.dialTCP(t)).address)
	links := apptest.Objects
	for i := 1; i <= 200; i++ {
		links += fmt.Sprintf(",</3303/%d>", i)
	}
	blocks := slices.Collect(slices.Chunk([]byte(links), 1024))
	var response *coap.Message
	for i, payload := range blocks {
		m, isLast := c.Registration("many", "b=T"), i == len(blocks)-1
		m.AddBlock(coap.OptBlock1, coap.Block{Num: uint32(i), More: !isLast, SZX: coap.MaxSZX})
		m.Payload = payload
		if response = ask(t, c, m); !response.Code.IsSuccess() || (response.Code == coap.Created) != isLast {
			t.Fatalf("block %d has the response %s %s", i, response.Code, response.Payload)
		}
	}
	object := must[platform.ManagedObject](t)(n.api.DeviceAt(response.LocationPath(), "many"))
	if got := string(registrationOf(t, object).Append(nil)); !strings.Contains(got, "200") || !strings.Contains(got, "3303") {
		t.Errorf("the registration lacks the last instance: %s", got)
	}
}

func TestGatewayOverTCP(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	admin := caller{t, n.api}
	adapter := newTCPAdapter(t, n.dialTCP(t))
	h := newGatewayAt(t, adapter.address, "hall", "s")
	sensor := admin.awaitDevice("hall/s1")
	h.send(`[{"n":"/d1/3303/0/5700","v":7}]`)
	admin.await(platform.DevicesPath+"/"+sensor+"/values", `"value":7`)
	n.wantSuccess(t, must[ids.Object](t)(ids.ParseObject(sensor)), "writeb /19/0/0/0 01", "")
	admin.await("/inventory/managedObjects/"+sensor, `"CONNECTED"`)
	check(t, adapter.current.Close())
	admin.await("/inventory/managedObjects/"+sensor, `"DISCONNECTED"`)
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Equal(h.written, []string{"d1/19/0/0/0"}) {
		t.Errorf("the gateway has received writes to %q", h.written)
	}
}

func TestFirmwareOverTCP(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := withTCP(settings(t.TempDir()))
	c.FirmwareProbation = 0
	n := start(t, c, app.Options{})
	run := typed(t, n)
	says := func(status int, want, line string) {
		t.Helper()
		if out, told := run(status, "", strings.Fields(line)...); !strings.Contains(strings.Join(strings.Fields(out+told), " "), want) {
			t.Errorf("dormouse %s:\n%s%s\nwant %s", line, out, told, want)
		}
	}
	file := filepath.Join(t.TempDir(), "meter.bin")
	check(t, os.WriteFile(file, []byte("version=2.0\n"+strings.Repeat("x", 5000)), 0o600))
	says(cli.Done, "Added", "firmware add meter 2.0 "+file)

	devices := map[string]fota.Options{"push": {}, "http": {Pull: []string{"coap", "http"}}}
	for delivery, o := range devices {
		fleet := simulated.FleetOptions{Address: newTCPAdapter(t, n.dialTCP(t)).address.String(), Prefix: delivery, Grace: time.Millisecond}
		fleet.Firmware = o
		done := make(chan error)
		go func() { done <- simulated.RunFleet(t.Context(), fleet, io.Discard) }()
		t.Cleanup(func() { <-done })
		caller{t, n.api}.awaitDevice(delivery + "0")
		run(cli.Done, "", "firmware", "update", delivery+"0", "meter", "2.0")
	}
	for delivery := range devices {
		says(cli.Done, "delivery: "+delivery, "firmware status --wait 2m "+delivery+"0")
	}

	puller := must[*apptest.Puller](t)(apptest.NewPuller(newTCPAdapter(t, n.dialTCP(t)).address, "coap-only", "coap"))
	t.Cleanup(func() { check(t, puller.Close()) })
	says(cli.Failed, "over TCP can download only over HTTP", "firmware update coap-only meter 2.0 --wait 2m")
}

func TestTLSConnectionEndsWithTheRightToConnect(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	ca := trustNewCA(t, n.api, "management")
	const rejected = "does not accept the device's certificate"

	certificate := addCertified(t, n.api, ca, "revoked")
	adapter := newTCPAdapter(t, n.dialTLS(t, certificate))
	d := device(t, adapter.address, "revoked")
	revokeCertificate(t, n.api, certificate)
	check(t, d.Write(must[[]byte](t)(d.New(coap.Confirmable, coap.POST, d.Location).Append(nil))))
	adapter.current.wantAbort(t, "revoked")
	adapter.use(n.dialTLS(t, certificate)).wantAbort(t, rejected)
	n.awaitRefusal(t, "revoked", "coaps-tcp", "")

	certificate = addCertified(t, n.api, ca, "suspended")
	adapter = newTCPAdapter(t, n.dialTLS(t, certificate))
	d = device(t, adapter.address, "suspended")
	suspension := platform.DeviceAddress("suspended", "suspension")
	sendJSON(t, n.api, http.StatusOK, "PUT", suspension, map[string]bool{"suspended": true})
	adapter.current.wantAbort(t, "suspended")
	adapter.use(n.dialTLS(t, certificate)).wantAbort(t, "suspended")
	n.awaitRefusal(t, "suspended", "coaps-tcp", "")
	if got := n.kind(t, "dormouse_tcp_connections_aborted_total", "device_rejected"); got != 2 {
		t.Errorf("%v rejected devices were counted, want 2", got)
	}
	sendJSON(t, n.api, http.StatusOK, "PUT", suspension, map[string]bool{"suspended": false})
	adapter.use(n.dialTLS(t, certificate))
	check(t, d.Register())

	// A device that has a certificate cannot be impersonated without TLS.
	plain := dial(t, newTCPAdapter(t, n.dialTCP(t)).address)
	for _, m := range []*coap.Message{plain.Registration(d.Name), plain.New(coap.Confirmable, coap.POST, d.Location)} {
		if response := ask(t, plain, m); response.Code != coap.Forbidden {
			t.Errorf("/%s without TLS has the response %s", m.Path(), response.Code)
		}
	}
	update(t, d)
}

func TestBadFramesAreAborted(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	bystander := device(t, newTCPAdapter(t, n.dialTCP(t)).address, "bystander")
	for name, c := range map[string]struct {
		frame      []byte
		diagnostic string
	}{
		"malformed": {[]byte{0x09, byte(coap.GET), 1, 2, 3, 4, 5, 6, 7, 8, 9}, "the token has 9 bytes"},
		"oversized": {[]byte{0xe0, 0x10, 0x00, byte(coap.POST)}, "the server accepts at most 1152"},
	} {
		adapter := newTCPAdapter(t, n.dialTCP(t))
		device(t, adapter.address, name)
		must[int](t)(adapter.current.Write(c.frame))
		adapter.current.wantAbort(t, c.diagnostic)
		n.awaitRefusal(t, "bad_frame", "coap-tcp", c.diagnostic)
		if list, _ := refusals(t, n.api); !slices.Contains(list, "bad_frame "+name+"  coap-tcp") {
			t.Errorf("the rejections %q do not name the device %s", list, name)
		}
	}
	if got := n.kind(t, "dormouse_tcp_connections_aborted_total", "bad_frame"); got != 2 {
		t.Errorf("the node counts %v bad frames", got)
	}
	update(t, bystander)
}

func TestBootstrapWritesATCPAddress(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	uri := "coap+tcp://" + n.CoAPOverTCP()[0].String()
	n.announced(t, `{"endpointId":"meter","securityMode":"NO_SEC","lwm2mServerUri":"`+uri+`"}`)
	c := dial(t, n.BootstrapCoAP()[0])
	m := c.New(coap.Confirmable, coap.GET, "bspack", "ep=meter")
	m.AddUint(coap.OptAccept, uint32(lwm2m.FormatSenMLJSON))
	if pack := string(ask(t, c, m).Payload); !strings.Contains(pack, `"vs":"`+uri+`"`) || !strings.Contains(pack, `7","vs":"T"`) {
		t.Errorf("the Bootstrap-Pack lacks the URI or the binding T: %s", pack)
	}
}

func TestOSCOREIsNamedInTheRejection(t *testing.T) {
	t.Parallel()
	n := start(t, withTCP(settings(t.TempDir())), app.Options{})
	c := dial(t, n.CoAP()[0])
	m := c.New(coap.Confirmable, coap.POST, "")
	m.Add(9, []byte{0x09, 0x14})
	if code := ask(t, c, m).Code; code != coap.BadOption {
		t.Errorf("the response is %s", code)
	}
	n.awaitRefusal(t, "bad_request", "coap", "OSCORE")
	newTCPAdapter(t, n.meterDialer(t, "TLS")()).current.writeFrame(m)
	n.awaitRefusal(t, "bad_request", "coaps-tcp", "OSCORE")
}
