package app_test

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// hall is a gateway with the sensors s0 and s1, under the prefixes d0 and d1.
type hall struct {
	*apptest.Client
	t       *testing.T
	stem    string
	mu      sync.Mutex
	written []string // paths
}

func newHall(t *testing.T, n node) *hall { return newGateway(t, n, "hall/1", "s") }

// newGateway is a hall with another name, whose Device IDs begin with stem.
func newGateway(t *testing.T, n node, name, stem string) *hall {
	return newGatewayAt(t, n.CoAP()[0], name, stem)
}

// newGatewayAt is newGateway for the node with a CoAP address.
func newGatewayAt(t *testing.T, server netip.AddrPort, name, stem string) *hall {
	h := &hall{t: t, stem: stem}
	h.Client = must[*apptest.Client](t)(apptest.Dial(server, h.answer))
	t.Cleanup(func() { _ = h.Close() })
	m := h.Registration(name)
	m.Payload = []byte("</25>;ver=2.0,</25/0>,</25/1>")
	if a := must[*coap.Message](t)(h.Exchange(m)); a.Code != coap.Created {
		t.Fatalf("Register: %s", a.Code)
	}
	return h
}

func (h *hall) answer(m *coap.Message) exchange.Answer {
	var records []string
	for i := range 2 {
		if m.Path() == "25" || m.Path() == fmt.Sprint("25/", i) {
			records = append(records, fmt.Sprintf(`{"bn":"/25/%d/","n":"0","vs":"%[2]s%[1]d"},{"n":"1","vs":"d%[1]d"},{"n":"3","vs":"</19/0>,</3303/0>"}`, i, h.stem))
		}
	}
	if m.Code == coap.GET {
		return exchange.Answer{Code: coap.Content, Format: lwm2m.FormatSenMLJSON, Payload: []byte("[" + strings.Join(records, ",") + "]")}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.written = append(h.written, m.Path())
	return exchange.Answer{Code: coap.Changed, Format: lwm2m.FormatNone}
}

func (h *hall) send(pack string) {
	h.t.Helper()
	m := h.New(coap.Confirmable, coap.POST, "dp")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	if m.Payload = []byte(pack); must[*coap.Message](h.t)(h.Exchange(m)).Code != coap.Changed {
		h.t.Fatalf("the Send of %s is refused", pack)
	}
}

// awaitDevice returns the ID of the device with an endpoint name.
func (c caller) awaitDevice(name string) string {
	c.t.Helper()
	var found struct{ ManagedObject struct{ ID string } }
	check(c.t, apptest.Eventually(func() error {
		r, err := c.api.Expect(200, "GET", "/identity/externalIds/c8y_Serial/"+url.PathEscape(name), "")
		if err == nil {
			err = json.Unmarshal(r.Body, &found)
		}
		return err
	}))
	return found.ManagedObject.ID
}

func TestEndDevicesAreDevices(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	admin.addTank()
	h := newHall(t, n)
	h.send(fmt.Sprintf(`[{"n":"/d0/3303/0/5701","vs":%q},{"n":"/d1/3303/0/5701","vs":%q}]`, "{"+hourly(0, 1, 2)+"}", "{"+hourly(0, 3)+"}"))
	gateway, first, second := admin.awaitDevice("hall/1"), admin.awaitDevice("hall/1/s0"), admin.awaitDevice("hall/1/s1")
	admin.expectReadings(1, 2, 3)
	if got := len(admin.list(platform.MeasurementsPath, "&source="+second)); got != 1 {
		t.Errorf("the second has %d measurements", got)
	}
	admin.await(platform.ObjectsPath+"/"+gateway+"/childDevices", `"dormouse_EndDevice":{"gateway":"`+gateway+`","deviceId":"s1","prefix":"d1"}`)
	admin.await(platform.ObjectsPath+"?query="+url.QueryEscape("lwm2mEndpoint eq 'hall/1/s0'"), first)

	file := must[string](t)(n.api.UploadFile([]byte("bytes")))
	admin.do("POST", "/devicecontrol/bulkoperations", fmt.Sprintf(`{"deviceIds":[%q,%q],"operationPrototype":{"c8y_Command":{"text":"writeb /19/0/0/0 binary:%s"}}}`, first, second, path.Base(file)))
	admin.await(platform.OperationsPath+"?status=SUCCESSFUL&withTotalElements=true", `"totalElements":2`)
	h.mu.Lock()
	defer h.mu.Unlock()
	if slices.Sort(h.written); !slices.Equal(h.written, []string{"d0/19/0/0/0", "d1/19/0/0/0"}) {
		t.Errorf("written: %q", h.written)
	}

	if file := string(admin.do("GET", api.BulkPath, "", "Accept", "text/csv")); !strings.Contains(file, "hall/1") || strings.Contains(file, "hall/1/s") {
		t.Errorf("the export is %s", file)
	}
	n.refused(t, 422, "update the gateway instead", "POST", platform.OperationsPath, `{"deviceId":"`+first+`","c8y_Firmware":{"name":"a","version":"1","url":"coap://127.0.0.1/a"}}`)
	n.refused(t, 422, "update the gateway instead", "POST", platform.OperationsPath, `{"deviceId":"`+first+`","c8y_SoftwareUpdate":[{"name":"a","action":"delete"}]}`)
	n.refused(t, 409, "Suspend its gateway", "PUT", platform.DevicesPath+"/"+first+"/suspension", `{"suspended":true}`)
	n.refused(t, 409, "cannot be moved on its own. Move its gateway", "POST", platform.DevicesPath+"/"+first+"/move", `{"tenant":"management"}`)
	n.refused(t, 409, "stays a child of the gateway", "DELETE", platform.ObjectsPath+"/"+gateway+"/childDevices/"+first, "")

	newGateway(t, n, "hall", "1/s")
	admin.await(platform.ObjectsPath+"?pageSize=100", `"deviceId":"1/s0"`)
	n.refused(t, 409, "Specify the device by its ID", "GET", platform.ExternalIDAddress(platform.Serial, "hall/1/s0"), "")
}

func TestEndDevicesGoWithTheirGateway(t *testing.T) {
	t.Parallel()
	for way, change := range map[string]func(*sale){
		"move":   func(s *sale) { s.move(seller, buyer) },
		"remove": func(s *sale) { s.ask(seller, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "") },
		"clean up": func(s *sale) {
			s.ask(seller, 204, "POST", platform.DevicesPath+"/"+url.PathEscape("hall/1")+"/release", "")
			s.create(buyer, registrations, `{"endpointId":"hall/1","securityMode":"NO_SEC"}`)
		},
	} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			s := newSale(t)
			as := func(tenant string) caller { return caller{t, s.api.As(tenant+"/"+boss, apptest.AdminPassword)} }
			s.id = s.create(seller, registrations, `{"endpointId":"hall/1","securityMode":"NO_SEC"}`)
			h := newHall(t, s.node)
			sensor := as(seller).awaitDevice("hall/1/s1")
			h.send(`[{"n":"/d1/3303/0/5700","v":1}]`)
			s.create(seller, platform.EventsPath, strings.Replace(s.report(`"type":"door","text":"open"`), s.id, sensor, 1))
			change(s)
			s.ask(seller, 404, "GET", platform.ObjectsPath+"/"+sensor, "")
			if way != "move" {
				s.ask(buyer, 404, "GET", platform.ObjectsPath+"/"+sensor, "")
				return
			}
			h.send(`[{"n":"/d1/3303/0/5700","v":2}]`)
			as(buyer).await(platform.DevicesPath+"/"+sensor+"/values", `"value":2`)
			as(buyer).await(platform.ObjectsPath+"/"+s.id+"/childDevices", sensor)
			s.wantCounts(buyer, "&source="+sensor, [3]int64{0, 1, 0})
		})
	}
}
