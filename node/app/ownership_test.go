package app_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

// The tenants of these tests. Their names are long enough to be found in any record.
const seller, buyer = "theseller", "thebuyer"

// sale is a node with two tenants. The seller has a device with records of many classes.
type sale struct {
	*testing.T
	node
	dir    string
	device *apptest.Device

	measured time.Time // of the newest measurement

	id, group, event, alarm, waiting string
}

func newSale(t *testing.T) *sale {
	s := &sale{T: t, dir: t.TempDir(), measured: time.Now().AddDate(0, 0, -30)}
	s.node = start(t, settings(s.dir), app.Options{})
	s.addTenant(seller)
	s.addTenant(buyer)
	s.create(seller, "/service/lwm2m-agent/decoders", `{"name":"far","url":"https://decoder.invalid"}`)
	s.ask(seller, 200, "PUT", "/service/lwm2m-agent/deviceProtocols/3/resources/9", `{"customActions":[{"decoder":"far"}]}`)
	s.id = s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.device = s.node.device(t, "meter")
	s.send(lwm2m.NewPath(3, 0, 9), lwm2m.Integer(80))
	s.measure(seller, 1)
	s.event = s.create(seller, platform.EventsPath, s.report(`"type":"door","text":"open"`))
	s.ask(seller, 201, "POST", platform.EventsPath+"/"+s.event+"/binaries", "a photo", "Content-Type", "text/plain")
	s.alarm = s.create(seller, platform.AlarmsPath, s.report(`"type":"smoke","text":"Smoke","severity":"MAJOR"`))
	s.group = s.create(seller, platform.ObjectsPath, `{"name":"hall","c8y_IsDeviceGroup":{}}`)
	s.ask(seller, 201, "POST", platform.ObjectsPath+"/"+s.group+"/childAssets", `{"managedObject":{"id":"`+s.id+`"}}`)
	s.ask(seller, 201, "POST", "/identity/globalIds/"+s.id+"/externalIds", `{"type":"asset","externalId":"a-1"}`)
	s.ask(seller, 200, "PUT", platform.DevicesPath+"/"+s.id+"/suspension", `{"suspended":true}`) // so that operations wait
	if code := must[coap.Code](t)(s.device.Update()); code != coap.Forbidden {
		t.Fatalf("a suspended device gets %s", code)
	}
	s.wantRefusals(seller, true)
	s.waiting = s.create(seller, platform.OperationsPath, `{"deviceId":"`+s.id+`","c8y_Command":{"text":"execute /3/0/5"}}`)
	return s
}

func (s *sale) ask(tenant string, status int, method, path, body string, header ...string) string {
	s.Helper()
	r, err := s.api.As(tenant+"/"+boss, apptest.AdminPassword).Expect(status, method, path, body, header...)
	check(s.T, err)
	return string(r.Body)
}

func (s *sale) create(tenant, path, body string) (id string) {
	s.Helper()
	var made struct{ ID string }
	check(s.T, json.Unmarshal([]byte(s.ask(tenant, 201, "POST", path, body)), &made))
	return made.ID
}

func (s *sale) addTenant(id string) { s.create("management", "/tenant/tenants", `{"id":"`+id+`"}`) }

func (s *sale) report(members string) string {
	return fmt.Sprintf(`{"source":{"id":"%s"},"time":"%s",%s}`, s.id, time.Now().Format(time.RFC3339Nano), members)
}

func (s *sale) send(p lwm2m.Path, v lwm2m.Value) {
	s.Helper()
	if code := must[coap.Code](s.T)(s.device.Send(lwm2m.Node{Path: p, Value: v})); code != coap.Changed {
		s.Fatalf("Send: %s", code)
	}
}

// measure stores measurements of the device, each a millisecond behind the last one.
func (s *sale) measure(tenant string, count int) {
	for count > 0 {
		var list []string
		for ; count > 0 && len(list) < 1000; count-- {
			s.measured = s.measured.Add(time.Millisecond)
			list = append(list, fmt.Sprintf(`{"source":{"id":"%s"},"time":"%s","type":"heat","heat":{"T":{"value":%d}}}`, s.id, s.measured.Format(time.RFC3339Nano), count))
		}
		s.create(tenant, platform.MeasurementsPath, `{"measurements":[`+strings.Join(list, ",")+`]}`)
	}
}

// counts are the totals of a tenant's lists of the measurements, events and alarms that newSale makes.
func (s *sale) counts(tenant, query string) (counts [3]int64) {
	s.Helper()
	for i, list := range [][3]string{
		{platform.MeasurementsPath, platform.MeasurementsList, "heat"}, {platform.EventsPath, platform.EventsList, "door"}, {platform.AlarmsPath, platform.AlarmsList, "smoke"},
	} {
		body := s.ask(tenant, 200, "GET", list[0]+"?withTotalElements=true&type="+list[2]+query, "")
		counts[i] = must[apptest.Page](s.T)(apptest.DecodePage([]byte(body), list[1])).Statistics.TotalElements
	}
	return counts
}

func (s *sale) wantCounts(tenant, query string, want [3]int64) {
	s.Helper()
	if got := s.counts(tenant, query); got != want {
		s.Errorf("%s has %v measurements, events and alarms, want %v", tenant, got, want)
	}
}

func (s *sale) wantRefusals(tenant string, want bool) {
	s.Helper()
	check(s.T, apptest.Eventually(func() error {
		if got := s.ask(tenant, 200, "GET", "/service/lwm2m-agent/refusals", ""); strings.Contains(got, s.id) != want {
			return fmt.Errorf("the refusals of %s: %s", tenant, got)
		}
		return nil
	}))
}

func (s *sale) move(from, to string) {
	s.ask(from, 200, "POST", platform.DevicesPath+"/"+s.id+"/move", `{"tenant":"`+to+`"}`, platform.ConfirmHeader, "discard-payloads")
}

func (s *sale) cleanUp() { s.ask(seller, 204, "POST", platform.DevicesPath+"/meter/release", "") }

// mentions counts, by class, the records whose key or value has the text.
func (s *sale) mentions(text []byte) map[wire.Class]int {
	counts := map[wire.Class]int{}
	for _, class := range wire.StateClasses {
		check(s.T, s.EachRecord(class, func(key, value []byte) {
			if bytes.Contains(key, text) || bytes.Contains(value, text) {
				counts[class]++
			}
		}))
	}
	return counts
}

func TestMovedDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSale(t)
	s.move(seller, seller) // changes nothing
	if got := s.ask(seller, 200, "GET", platform.ObjectsPath+"/"+s.group+"/childAssets", ""); !strings.Contains(got, `"id":"`+s.id) {
		t.Errorf("the device has left its group: %s", got)
	}
	s.move(seller, buyer)

	s.wantCounts(seller, "", [3]int64{})
	s.wantRefusals(seller, false)
	s.wantCounts(buyer, "&source="+s.id, [3]int64{1, 1, 1})
	for _, path := range []string{platform.EventsPath + "/" + s.event, platform.EventsPath + "/" + s.event + "/binaries", platform.AlarmsPath + "/" + s.alarm, platform.OperationsPath + "/" + s.waiting} {
		s.ask(seller, 404, "GET", path, "")
		s.ask(buyer, 200, "GET", path, "", "Accept", "*/*")
	}
	for path, want := range map[string]string{
		platform.OperationsPath + "/" + s.waiting:       "moved to another tenant",
		platform.ObjectsPath + "/" + s.id:               `"major":1`,
		platform.DevicesPath + "/" + s.id + "/messages": `"messages":[]`,
	} {
		if got := s.ask(buyer, 200, "GET", path, ""); !strings.Contains(got, want) {
			t.Errorf("%s has no %s: %s", path, want, got)
		}
	}
	if got := s.ask(seller, 200, "GET", platform.ObjectsPath+"/"+s.group, ""); strings.Contains(got, s.id) {
		t.Errorf("the old group names the device: %s", got)
	}
	s.ask(seller, 201, "POST", "/identity/globalIds/"+s.group+"/externalIds", `{"type":"asset","externalId":"a-1"}`)
	s.ask(seller, 404, "PUT", platform.AlarmsPath+"/"+s.alarm, `{"status":"CLEARED"}`)
	s.ask(buyer, 200, "PUT", platform.AlarmsPath+"/"+s.alarm, `{"status":"CLEARED"}`)
}

// The bulk operation of the old tenant and the operations of a moved device part.
func TestMovedDeviceLeavesItsBulkOperation(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSale(t)
	s.ask(seller, 201, "POST", "/devicecontrol/bulkoperations", `{"deviceIds":["`+s.id+`"],"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`)
	ofBulk := func() string {
		return s.ask(seller, 200, "GET", platform.OperationsPath+"?bulkOperationId=1&withTotalElements=true", "")
	}
	check(t, apptest.Eventually(func() error {
		if got := ofBulk(); !strings.Contains(got, "read /3/0/0") {
			return fmt.Errorf("the bulk operation has made %s", got)
		}
		return nil
	}))
	s.move(seller, buyer)
	if got := ofBulk(); strings.Contains(got, "read /3/0/0") || !strings.Contains(got, `"totalElements":0`) {
		t.Errorf("the old tenant reads %s", got)
	}
	if got := s.ask(buyer, 200, "GET", platform.OperationsPath, ""); !strings.Contains(got, "read /3/0/0") || strings.Contains(got, "bulkOperationId") {
		t.Errorf("the new tenant reads %s", got)
	}
}

// The old tenant sees nothing from the first commit of a move on, and the next leader brings
// the rest.
func TestMoveThatIsInterrupted(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSale(t)
	s.measure(seller, 20_000)
	s.InterruptMoves()
	s.move(seller, buyer)
	s.wantCounts(seller, "", [3]int64{})
	s.ask(seller, 404, "GET", platform.MeasurementsPath+"?source="+s.id, "")
	s.ask(seller, 404, "DELETE", platform.MeasurementsPath+"?source="+s.id, "")
	if got := s.counts(buyer, ""); got[0] > 10_000 || got[2] != 1 {
		t.Fatalf("the first step has brought %v", got)
	}
	s.measure(buyer, 100)
	s.ask(seller, 201, "POST", "/retention/retentions", `{"maximumAge":1}`, platform.ConfirmHeader, "expire-data") // too late for this device
	check(t, s.ExpireData(t.Context()))
	check(t, s.Stop())
	s.node = start(t, settings(s.dir), app.Options{})
	check(t, apptest.Eventually(func() error {
		if got := s.counts(buyer, "&source="+s.id); got != [3]int64{20_101, 1, 1} {
			return fmt.Errorf("the buyer has %v", got)
		}
		return nil
	}))
	s.wantCounts(seller, "", [3]int64{})
}

// A DELETE of the new tenant also covers what is still on its way.
func TestDeleteDuringAMove(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSale(t)
	s.measure(seller, 30_000)
	s.InterruptMoves()
	s.move(seller, buyer)
	check(t, s.Stop())
	s.node = start(t, settings(s.dir), app.Options{})
	s.ask(buyer, 204, "DELETE", platform.MeasurementsPath+"?source="+s.id, "")
	s.move(buyer, seller) // which waits for the first one
	s.wantCounts(seller, "", [3]int64{0, 1, 1})
}

func TestRemovedDevice(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	s.ask(seller, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
	s.wantCounts(seller, "", [3]int64{})
	s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.wantCounts(seller, "&source="+s.id, [3]int64{})
	s.wantRefusals(seller, false)
	if got := s.ask(seller, 200, "GET", platform.DevicesPath+"/"+s.id+"/messages", ""); !strings.Contains(got, `"messages":[]`) {
		t.Errorf("a device of the same name has the messages %s", got)
	}
}

// The history of a name that was given back stays with its tenant, who alone reads, clears and
// deletes it.
func TestCleanedUpDevice(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	s.cleanUp()
	s.create(buyer, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.wantCounts(buyer, "&source="+s.id, [3]int64{})
	s.ask(buyer, 404, "GET", platform.EventsPath+"/"+s.event+"/binaries", "", "Accept", "*/*")
	if got := s.ask(seller, 200, "GET", platform.ObjectsPath+"/"+s.group, ""); strings.Contains(got, s.id) {
		t.Errorf("the old group names the device: %s", got)
	}
	s.measure(buyer, 5)
	s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")

	source := "source=" + s.id
	s.wantCounts(seller, "&"+source, [3]int64{1, 1, 1})
	for path, want := range map[string]string{
		platform.EventsPath + "?" + source:                                                    "c8y_LWM2MDeviceRegistration",
		platform.EventsPath + "/" + s.event + "/binaries":                                     "a photo",
		platform.MeasurementsPath + "/series?dateFrom=2000-01-01&dateTo=2100-01-01&" + source: `"name":"T"`,
	} {
		if got := s.ask(seller, 200, "GET", path, "", "Accept", "*/*"); !strings.Contains(got, want) {
			t.Errorf("%s has no %s: %s", path, want, got)
		}
	}
	s.ask(seller, 422, "POST", platform.EventsPath, s.report(`"type":"door","text":"late"`))
	s.ask(seller, 200, "PUT", platform.AlarmsPath+"/"+s.alarm, `{"status":"CLEARED"}`)
	for _, path := range []string{platform.MeasurementsPath, platform.EventsPath, platform.AlarmsPath} {
		s.ask(seller, 204, "DELETE", path+"?"+source, "")
	}
	s.wantCounts(seller, "", [3]int64{})
}

// A tenant that has kept a history under an ID does not see how the next owner's device registers.
func TestKeptHistoryHasNoLaterRegistrations(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	s.cleanUp()
	s.create(buyer, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	next := s.node.device(t, "meter")
	address := fmt.Sprintf("127.0.0.1:%d,", next.Port())
	for tenant, want := range map[string]bool{buyer: true, seller: false} {
		if list := s.ask(tenant, 200, "GET", platform.EventsPath+"?pageSize=100&source="+s.id, ""); strings.Contains(list, address) != want {
			t.Errorf("%s should see the registration from %s %v: %s", tenant, address, want, list)
		}
	}
}

func TestRemovedTenantLeavesNoRetentionRules(t *testing.T) {
	t.Parallel()
	s := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{}), measured: time.Now().AddDate(0, 0, -20)}
	s.addTenant(seller)
	s.create(seller, "/retention/retentions", `{"maximumAge":10}`)
	s.wantCounts(seller, "", [3]int64{}) // the node caches the rule
	s.ask("management", 204, "DELETE", "/tenant/tenants/"+seller, "")
	s.addTenant(seller)
	s.id = s.create(seller, platform.ObjectsPath, `{"name":"hall"}`)
	s.measure(seller, 1)
	s.wantCounts(seller, "", [3]int64{1, 0, 0})
}

// A device comes back to a tenant that has kept its open alarm. A good value clears that alarm.
func TestKeptAlarmIsClearedByItsRule(t *testing.T) {
	t.Parallel()
	const meter = `{"endpointId":"meter","securityMode":"NO_SEC"}`
	for name, comeBack := range map[string]func(*sale){
		"added again": func(s *sale) {
			s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
			s.create(seller, registrations, meter)
			check(s.T, s.device.Register())
		},
		"moved": func(s *sale) { s.move(buyer, seller) },
	} {
		t.Run(name, func(t *testing.T) {
			s, battery := &sale{T: t, node: start(t, settings(t.TempDir()), app.Options{})}, lwm2m.NewPath(3, 0, 9)
			s.addTenant(seller)
			s.addTenant(buyer)
			s.ask("management", 200, "PUT", "/service/lwm2m-agent/deviceProtocols/3/resources/9",
				`{"alarm":{"type":"low","text":"Low","severity":"MAJOR","status":"ACTIVE","when":{"type":"number","rule":"lower","value":10}}}`)
			wantOpen := func(want string) {
				t.Helper()
				if got := strings.TrimSpace(s.ask(seller, 200, "GET", platform.AlarmsPath+"/count?type=low&resolved=false", "")); got != want {
					t.Fatalf("%s alarms are open, want %s", got, want)
				}
			}
			s.id = s.create(seller, registrations, meter)
			s.device = s.node.device(t, "meter")
			s.send(battery, lwm2m.Integer(5))
			s.cleanUp()
			s.create(buyer, registrations, meter)
			check(t, s.device.Register())
			s.send(battery, lwm2m.Integer(80))
			comeBack(s)
			wantOpen("1")
			if object := s.ask(seller, 200, "GET", platform.ObjectsPath+"/"+s.id, ""); !strings.Contains(object, `"major":1`) {
				t.Errorf("the device does not count the alarm: %s", object)
			}
			s.send(battery, lwm2m.Integer(79))
			wantOpen("0")
		})
	}
}

// A removed tenant leaves nothing to one that gets its name.
func TestRemovedTenant(t *testing.T) {
	t.Parallel()
	s := newSale(t)
	s.cleanUp()
	s.create(buyer, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.measure(buyer, 5)
	s.ask(seller, 204, "DELETE", platform.ObjectsPath+"/"+s.group, "")
	check(t, s.api.As(seller+"/"+boss, apptest.AdminPassword).Provision("spare", "spare", make([]byte, 16)))
	s.ask("management", 409, "DELETE", "/tenant/tenants/management", "")

	s.ask("management", 204, "DELETE", "/tenant/tenants/"+seller, "")
	s.addTenant(seller)
	s.wantCounts(seller, "", [3]int64{})
	s.ask(seller, 404, "GET", platform.MeasurementsPath+"?source="+s.id, "")
	s.ask("management", 409, "POST", "/tenant/tenants", `{"id":"`+buyer+`"}`)
	s.wantCounts(buyer, "", [3]int64{5, 0, 0})
}
