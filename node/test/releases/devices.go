package releases

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// Device is what a device remembers while the server is upgraded.
type Device struct {
	ID       string
	Location string `json:",omitempty"`

	// Next holds the datagrams that the device sends when it wakes up. They were encoded, and for a DTLS session
	// encrypted, while the release was running.
	Next [][]byte `json:",omitempty"`
	// Sequence is the number of the last DTLS record that the device received from the release.
	Sequence uint64 `json:",omitempty"`
}

var (
	temperature  = lwm2m.NewPath(3303, 0, 5700)
	preSharedKey = []byte("sixteen byte key")
)

// addDevice adds a device without DTLS to a tenant, and lets it register.
func (v *visit) addDevice(tenant caller, name string) (client *apptest.Device, id string) {
	v.t.Helper()
	tenant.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
	client = v.register(name)
	return client, v.remember(name, client.Location)
}

// configure adds a device without DTLS that does not connect, and returns its ID. Each of the additional fields of its
// configuration begins with a comma.
func (v *visit) configure(name, fields string) (id string) {
	v.t.Helper()
	id = v.post(platform.RegistrationsPath, `{"endpointId":%q,"securityMode":"NO_SEC"%s}`, name, fields)
	v.Devices[name] = Device{ID: id}
	return id
}

// remember notes the location of a device, and returns the device's ID.
func (v *visit) remember(name, location string) (id string) {
	id = must[ids.Endpoint](v.t)(apptest.EndpointOf(location)).Object().String()
	v.Devices[name] = Device{ID: id, Location: location}
	return id
}

func (v *visit) newClient(name string) *apptest.Device {
	client := must[*apptest.Device](v.t)(apptest.NewDevice(v.site.CoAP, name))
	v.t.Cleanup(func() { check(v.t, client.Close()) })
	return client
}

func (v *visit) register(name string) *apptest.Device {
	v.t.Helper()
	client := v.newClient(name)
	check(v.t, client.Register())
	return client
}

// wake lets a registered device send an Update from a new port.
func (v *visit) wake(name string) *apptest.Device {
	v.t.Helper()
	client := v.newClient(name)
	client.Set(temperature, lwm2m.Float(77)) // the node may renew an observation, and a low value would clear an alarm
	client.Location = v.Devices[name].Location
	v.expectChanged(client.Update())
	return client
}

func (v *visit) send(client *apptest.Device, path lwm2m.Path, value float64) {
	v.t.Helper()
	v.expectChanged(client.Send(lwm2m.Node{Path: path, Value: lwm2m.Float(value)}))
}

func (v *visit) expectChanged(code coap.Code, err error) {
	v.t.Helper()
	check(v.t, err)
	if code != coap.Changed {
		v.t.Fatalf("the device got the response %s", code)
	}
}

// simulate runs a complete simulated device until the test ends.
func (v *visit) simulate(o device.FleetOptions) {
	o.Grace = time.Millisecond
	done := make(chan error)
	go func() { done <- device.RunFleet(v.t.Context(), o, io.Discard) }()
	v.t.Cleanup(func() { <-done }) // the node may have stopped by then, so the result does not matter
}

// storeDevices stores a registered device with values, an observation and finished operations, and an imported device
// that has never connected and has a queued operation.
func (v *visit) storeDevices() {
	meter, id := v.addDevice(v.caller, "meter")
	v.watchLasting(v.run(id, "read /3/0", platform.Successful), v.run(id, "read /9999/0", platform.Failed))
	v.run(id, "observe /3303/0/5700", platform.Successful)
	v.Notes["idempotent operation"] = v.submit(id, "execute /3/0/4", "a key")
	v.awaitOperation(v.Notes["idempotent operation"], platform.Successful)
	meter.Set(temperature, lwm2m.Float(77))
	notification := must[*coap.Message](v.t)(meter.Notification(temperature))
	v.Devices["meter"] = Device{ID: id, Location: meter.Location, Next: [][]byte{must[[]byte](v.t)(notification.Append(nil))}}
	v.meter = meter

	imported := idOf(v.do(http.MethodPost, api.BulkPath, "endpoint id,securityMode,PATH\nabsent,NO_SEC,North/Kiel\n", "Content-Type", "text/csv"))
	v.awaitOperation(platform.OperationsPath+"/"+imported, platform.Successful)
	v.Notes["queued operation"] = v.submit(v.awaitDevice("absent"), "read /3/0/0", "")

	v.watchLasting(platform.RegistrationsPath, platform.CredentialsPath)
	v.watch(platform.OperationsPath, platform.OperationsPath+"?status=PENDING", api.BulkPath+"/"+imported+"/results",
		platform.ValuesPath(id), platform.EventsPath+"?source="+id)
}

func (v *visit) resumeDevices() {
	stored := v.Devices["meter"]
	var notification coap.Message
	check(v.t, coap.Parse(stored.Next[0], &notification))
	response := must[*coap.Message](v.t)(v.wake("meter").Exchange(&notification))
	if response.Type != coap.Acknowledgement {
		v.t.Errorf("the notification of the stored observation got the response %s", response.Type)
	}
	v.await(platform.ValuesPath(stored.ID)+"?path=/3303/0/5700", `"value":77`)

	again := v.submit(stored.ID, "execute /3/0/4", "a key")
	if again != v.Notes["idempotent operation"] {
		v.t.Errorf("the Idempotency-Key of %s created %s", v.Notes["idempotent operation"], again)
	}
	v.register("absent")
	v.awaitOperation(v.Notes["queued operation"], platform.Successful)
}

// storeSessions stores DTLS sessions with and without a Connection ID, and a device that got its key by bootstrap.
func (v *visit) storeSessions() {
	v.storeSession("with-cid", netip.AddrPort{}, secure.Options{})
	v.storeSession("by-address", v.site.Device, secure.Options{NoCID: true})

	id := v.post(platform.RegistrationsPath, `{"endpointId":"bootstrapped-0","securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://%v"}`, v.site.DTLS)
	fleet := device.FleetOptions{Prefix: "bootstrapped-"}
	fleet.Bootstrap = "coap://" + v.site.Bootstrap.String()
	v.simulate(fleet)
	v.run(id, "read /3/0/0", platform.Successful)
}

// storeSession lets a device register over DTLS, and prepares the Update and the Send with which it continues.
func (v *visit) storeSession(name string, from netip.AddrPort, o secure.Options) {
	check(v.t, v.api.Provision(name, name, preSharedKey))
	conn := v.dialDTLS(from)
	defer conn.Close()
	o.Identity, o.Key = name, preSharedKey
	ctx, cancel := context.WithTimeout(v.t.Context(), secure.HandshakeTime)
	defer cancel()
	link := must[*secure.Link](v.t)(secure.Over(ctx, conn, o))

	var messageID uint16
	request := func(path string, format lwm2m.Format, payload string, queries ...string) []byte {
		messageID++
		m := &coap.Message{Code: coap.POST, MessageID: messageID, Token: []byte{byte(messageID)}, Payload: []byte(payload)}
		m.AddPath(path)
		for _, query := range queries {
			m.AddString(coap.OptUriQuery, query)
		}
		if payload != "" {
			m.AddUint(coap.OptContentFormat, uint32(format))
		}
		return link.Seal(nil, must[[]byte](v.t)(m.Append(nil)))
	}
	record := v.exchangeRecord(conn, request("rd", lwm2m.FormatLink, "</1/0>,</3/0>", "ep="+name, "lt=6000", "lwm2m=1.1", "b=U"))
	var response coap.Message
	check(v.t, coap.Parse(must[[][]byte](v.t)(link.Open(record))[0], &response))
	location := response.LocationPath()
	v.Devices[name] = Device{ID: v.remember(name, location), Sequence: sequenceOf(record), Next: [][]byte{
		request(location, lwm2m.FormatNone, "", "lt=7777"),
		request("dp", lwm2m.FormatSenMLJSON, `[{"n":"/3/0/0","vs":"the same session"}]`),
	}}
}

// resumeSessions continues both sessions without a handshake, and makes a new session with a stored key.
func (v *visit) resumeSessions() {
	for name, from := range map[string]netip.AddrPort{"with-cid": {}, "by-address": v.site.Device} {
		stored := v.Devices[name]
		conn := v.dialDTLS(from)
		defer conn.Close()
		for _, datagram := range stored.Next {
			record := v.exchangeRecord(conn, datagram)
			if sequenceOf(record) <= stored.Sequence {
				v.t.Errorf("%s: the node used the record number %d, although the release had reached %d", name, sequenceOf(record), stored.Sequence)
			}
		}
		v.await(platform.ObjectsPath+"/"+stored.ID, "7777")
		v.await(platform.ValuesPath(stored.ID), "the same session")
	}
	conn := v.dialDTLS(netip.AddrPort{})
	defer conn.Close()
	ctx, cancel := context.WithTimeout(v.t.Context(), secure.HandshakeTime)
	defer cancel()
	must[*secure.Link](v.t)(secure.Over(ctx, conn, secure.Options{Identity: "with-cid", Key: preSharedKey}))
}

// dialDTLS opens a socket to the DTLS port. The zero address selects any free port.
func (v *visit) dialDTLS(from netip.AddrPort) *net.UDPConn {
	var local *net.UDPAddr
	if from.IsValid() {
		local = net.UDPAddrFromAddrPort(from)
	}
	return must[*net.UDPConn](v.t)(net.DialUDP("udp", local, net.UDPAddrFromAddrPort(v.site.DTLS)))
}

// exchangeRecord repeats a datagram until a DTLS record with application data comes back, and returns that record.
func (v *visit) exchangeRecord(conn *net.UDPConn, datagram []byte) []byte {
	v.t.Helper()
	buffer := make([]byte, 2048)
	for range 60 {
		must[int](v.t)(conn.Write(datagram))
		check(v.t, conn.SetReadDeadline(time.Now().Add(time.Second)))
		n, err := conn.Read(buffer)
		if errors.Is(err, os.ErrDeadlineExceeded) {
			continue
		}
		check(v.t, err)
		kind := dtlsrec.ContentType(buffer[0])
		if kind != dtlsrec.TypeHandshake && kind != dtlsrec.TypeChangeCipherSpec && kind != dtlsrec.TypeAlert {
			return buffer[:n]
		}
	}
	v.t.Fatalf("the node does not respond to the DTLS record %x", datagram)
	return nil
}

// sequenceOf returns the epoch and the sequence number of a DTLS record as one number.
func sequenceOf(record []byte) uint64 { return binary.BigEndian.Uint64(record[3:]) }
