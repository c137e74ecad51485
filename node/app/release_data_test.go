package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/bench/device/secure"
	"dormouse/bench/device/secure/securetest"
	"dormouse/codec/coap"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/app/apptest"
	"dormouse/node/backend"
	"dormouse/persistence/store"
)

// classesSince are the classes of records that each format level added (docs/formats/batch.md).
// The index of operations is left out, because a release writes it only after a minute.
var classesSince = map[int]string{1: "ACEFJKLNRTUabcdefhijkmopqstuvwx", 2: "BDGHIMQSVWYZ", 3: "OPXyz~", 4: "^{|}", 5: "_", 6: "[", 7: ""}

// holdsEveryClass checks that a stopped node has records of all classes of a format level.
// It opens a copy, so that the release's files stay as they are.
func (m *mate) holdsEveryClass(level int) {
	t, dir := m.t, m.t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(m.data)))
	s := must[*store.Store](t)(store.Open(store.Options{Dir: dir, BallastBytes: -1}))
	defer s.Close()
	for ; level > 0; level-- {
		classes, known := classesSince[level]
		if !known {
			t.Errorf("classesSince does not have format level %d", level)
		}
		for _, class := range classes {
			found := false
			for _, shard := range append(s.Shards().All(), ids.System) {
				check(t, s.Scan(shard, wire.Class(class), nil, nil, false, func(_, _ []byte) bool { found = true; return false }))
			}
			if !found {
				t.Errorf("the release stored no record of class %c", class)
			}
		}
	}
}

// caller sends requests that must succeed.
type caller struct {
	t   testing.TB
	api *apptest.API
}

const tenantPassword = "a word that nobody guesses"

// tenantAt is the administrator of a tenant at a node.
func tenantAt(t testing.TB, m *mate, tenant string) caller {
	return caller{t, m.api.As(tenant+"/boss", tenantPassword)}
}

// createTenant makes a tenant, and returns its administrator.
func createTenant(t testing.TB, m *mate, tenant string) caller {
	t.Helper()
	caller{t, m.api}.post("/tenant/tenants", `{"id":%q,"company":"Co","adminName":"boss","adminPass":%q}`, tenant, tenantPassword)
	c := tenantAt(t, m, tenant)
	awaitStatus(t, c.api, http.StatusOK, http.MethodGet, "/user/currentUser", "")
	return c
}

// do sends a request, and returns the body of the answer.
func (c caller) do(method, path, body string, header ...string) []byte {
	c.t.Helper()
	r := must[apptest.Reply](c.t)(c.api.Do(method, path, body, append([]string{"Accept", "application/json, */*"}, header...)...))
	if r.Status >= http.StatusMultipleChoices {
		c.t.Fatalf("%s: %s %s: %d %s", c.api.User, method, path, r.Status, r.Body)
	}
	return r.Body
}

// post creates something, and returns its ID if it has one.
func (c caller) post(path, body string, args ...any) string {
	c.t.Helper()
	return idOf(c.do(http.MethodPost, path, fmt.Sprintf(body, args...)))
}

func idOf(answer []byte) string {
	var made struct{ ID json.RawMessage }
	_ = json.Unmarshal(answer, &made) // some answers are empty
	return strings.Trim(string(made.ID), `"`)
}

// addDevice adds a device without DTLS to the tenant, and lets it register.
func (c caller) addDevice(at *mate, name string) (*apptest.Device, ids.Object) {
	c.t.Helper()
	c.post(registrations, `{"endpointId":%q,"securityMode":"NO_SEC"}`, name)
	d := device(c.t, at.coap(), name)
	return d, must[ids.Endpoint](c.t)(apptest.EndpointOf(d.Location)).Object()
}

// sourceAndTime are the first members of a measurement, an event or an alarm.
func sourceAndTime(source any, ago time.Duration) string {
	return fmt.Sprintf(`"source":{"id":"%v"},"time":%q`, source, time.Now().Add(-ago).UTC().Format(time.RFC3339))
}

func sendValue(t testing.TB, d *apptest.Device, path lwm2m.Path, value float64) {
	t.Helper()
	code, err := d.Send(lwm2m.Node{Path: path, Value: lwm2m.Float(value)})
	check(t, expected(code, coap.Changed, err))
}

// releaseData is what a release stored for the tenant acme.
type releaseData struct {
	caller // acme's administrator
	snapshot
	at     *mate    // the node that its devices use
	checks []func() // show that sessions and waiting work go on
}

// storeEveryKind fills a cluster with all that a format level can store.
func storeEveryKind(t *testing.T, at *mate, level int) *releaseData {
	d := &releaseData{caller: createTenant(t, at, "acme"), at: at, snapshot: snapshot{t: t}}
	d.ignored = []string{"estimatedEnd", "pausesAt"} // one follows the clock, and the other is 0 where it cannot be reached
	if level == int(format.First) {                  // later programs know more permissions and operations
		d.ignored = append(d.ignored, "roles", "c8y_SupportedOperations")
	}
	d.storePeople(t)
	meter, id := d.storeDevices(t)
	group := d.storeInventory(id)
	if level >= int(format.Second) {
		d.storeDeviceType(t, meter, id)
		d.storeHistory(id, group)
		d.storeDefinitions(id)
		d.storeFirmwareUpdate(t)
	}
	if level >= int(format.Fourth) {
		d.storeAlarmRule(t)
		d.storeScriptAndGateway(t)
		d.storeSoftwareUpdate(t)
	}
	if level >= int(format.Third) {
		d.storeSubscription(t, id)
		d.storeRealtimeSession(t, id)
		d.storeCampaign(t)
		d.await(platform.OperationsPath+"?status=EXECUTING", ": 50 %") // the progress is stored with a delay
	}
	return d
}

// resume checks that all that was under way in the release goes on.
func (d *releaseData) resume() {
	for _, check := range d.checks {
		check()
	}
}

// storePeople stores users, a token, a lock, and with them audit records.
func (d *releaseData) storePeople(t *testing.T) {
	for _, user := range []string{"ann", "locked"} {
		d.post("/user/acme/users", `{"userName":%q,"password":%q,"accessRoles":["reader"]}`, user, tenantPassword)
	}
	var made struct{ Token string }
	check(t, json.Unmarshal(d.do(http.MethodPost, "/service/lwm2m-agent/tokens", `{"label":"dashboard","permissions":["inventory:read"]}`), &made))
	for range 6 {
		must[apptest.Reply](t)(d.api.As("acme/locked", "not the password").Do(http.MethodGet, "/user/currentUser", ""))
	}
	d.watch("/user/acme/users", "/service/lwm2m-agent/tokens", "/audit/auditRecords", "/tenant/currentTenant")
	d.checks = append(d.checks, func() {
		caller{t, d.api.As("", made.Token)}.do(http.MethodGet, platform.ObjectsPath, "")
		caller{t, d.api.As("acme/ann", tenantPassword)}.do(http.MethodGet, platform.ObjectsPath, "")
	})
}

// storeDevices stores devices of each sort, with values, sessions and operations. It
// returns a plain one.
func (d *releaseData) storeDevices(t *testing.T) (*apptest.Device, ids.Object) {
	n := node{api: d.api}
	meter, id := d.addDevice(d.at, "meter")
	n.run(t, id, "read /3/0")
	n.run(t, id, "read /9999/0") // fails
	n.run(t, id, "observe /3303/0/5700")
	once := must[platform.Operation](t)(d.api.Submit(id, "execute /3/0/4", "a key"))
	must[platform.Operation](t)(d.api.Ended(once.ID))

	withCID := newMouse(t, d.api, d.at.dtls(), "with-cid", secure.Options{})
	byAddress := newMouse(t, d.api, d.at.dtls(), "by-address", secure.Options{NoCID: true})
	bootstrapped(t, d.api, "bootstrapped-", "coap://"+d.at.bootstrap, fmt.Sprintf(`"securityMode":"PSK_GENERATED","lwm2mServerUri":"coaps://%v"`, d.at.dtls())).await(t, "registered")

	imported := idOf(d.do(http.MethodPost, backend.BulkPath, "endpoint id,securityMode,PATH\nabsent,NO_SEC,North/Kiel\n", "Content-Type", "text/csv"))
	must[platform.Operation](t)(d.api.Ended(must[ids.Operation](t)(ids.ParseOperation(imported))))
	var absent struct{ ManagedObject struct{ ID string } }
	check(t, json.Unmarshal(d.do(http.MethodGet, "/identity/externalIds/c8y_Serial/absent", ""), &absent))
	waiting := must[platform.Operation](t)(d.api.Submit(must[ids.Object](t)(ids.ParseObject(absent.ManagedObject.ID)), "read /3/0/0", ""))

	d.watch(registrations, platform.CredentialsPath, platform.OperationsPath, platform.OperationsPath+"?status=PENDING",
		backend.BulkPath+"/"+imported+"/results", fmt.Sprintf("%s/%v/values", platform.DevicesPath, id), fmt.Sprintf("/event/events?source=%v", id))
	d.checks = append(d.checks, func() {
		update(t, meter)
		meter.Set(temperature, lwm2m.Float(77))
		check(t, meter.Notify(temperature))
		n.expectValue(t, id, temperature, lwm2m.Float(77))
		if again := must[platform.Operation](t)(d.api.Submit(id, "execute /3/0/4", "a key")); again.ID != once.ID {
			t.Errorf("the Idempotency-Key of operation %v made %v", once.ID, again.ID)
		}
		withCID.goesOnAt(d.at.dtls(), d.api)
		check(t, byAddress.update())
		device(t, d.at.coap(), "absent")
		if op := must[platform.Operation](t)(d.api.Ended(waiting.ID)); op.Status != platform.Successful {
			t.Errorf("the operation that waited: %+v", op)
		}
	})
	return meter, id
}

// storeInventory stores a group with a device, an external ID and a file. It returns the group.
func (d *releaseData) storeInventory(device ids.Object) string {
	group := d.post(platform.ObjectsPath, `{"name":"Plant","type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{},"own":{"n":[1,2.5,"x"]}}`)
	members := platform.ObjectsPath + "/" + group + "/childAssets"
	d.post(members, `{"managedObject":{"id":"%v"}}`, device)
	d.post("/identity/globalIds/"+group+"/externalIds", `{"externalId":"4711","type":"inventory_number"}`)
	file := must[string](d.caller.t)(d.api.UploadFile([]byte(strings.Repeat("some bytes ", 30000))))
	d.watch(platform.ObjectsPath, members, "/identity/externalIds/inventory_number/4711", platform.BinariesPath, strings.TrimPrefix(file, d.api.Base))
	return group
}

// storeDeviceType stores mappings, and what they make of values: measurements, a value
// that its decoder rejected, and one that waits for its decoder.
func (d *releaseData) storeDeviceType(t *testing.T, meter *apptest.Device, id ids.Object) {
	define(t, d.at.api) // for all tenants
	var closed atomic.Bool
	closed.Store(true)
	decode(t, d.api, decoding(t, &closed), map[int]string{5601: "refuse", 5602: "slow"})
	d.do(http.MethodPut, backend.DecodersPath+"/slow", `{"timeout":"1m"}`)
	d.do(http.MethodPut, backend.ProtocolsPath+"/3303/resources/5700", `{"measurement":{"type":"c8y_Temperature","series":"c8y_Temperature.T","unit":"C"},
		"event":{"type":"heard","text":"A value"},"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"Hot","when":{"type":"number","rule":"greater","value":50}}}`)
	d.await(backend.ProtocolsPath+"/3303", `"hot"`)
	d.sendUntilEvent("heard", func() { sendValue(t, meter, temperature, 21.5) })
	for _, value := range []float64{60, 22, 61, 62} {
		sendValue(t, meter, temperature, value)
	}
	sendValue(t, meter, lwm2m.NewPath(3303, 0, 5601), 1)
	d.await(backend.DecodersPath+"/refuse/dead", "/3303/0/5601")
	sendValue(t, meter, lwm2m.NewPath(3303, 0, 5602), 4242)

	d.watch(backend.ProtocolsPath, backend.ProtocolsPath+"/3303", backend.DecodersPath, backend.DecodersPath+"/refuse/dead")
	d.checks = append(d.checks, func() {
		closed.Store(false)
		d.await(fmt.Sprintf("%s?source=%v&type=c8y_Temperature&pageSize=100", platform.MeasurementsPath, id), `"value":4242`)
		d.await(fmt.Sprintf("%s?source=%v&type=c8y_Temperature&pageSize=100", platform.MeasurementsPath, id), `"value":77`)
		d.await(fmt.Sprintf("/alarm/alarms?source=%v&type=hot&resolved=false", id), `"count":3`)
	})
}

// sendUntilEvent repeats a Send until an event of the given type exists, because a new mapping reaches the
// device's node only after a moment.
func (c caller) sendUntilEvent(eventType string, send func()) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		send()
		if len(c.list(platform.EventsPath, "&type="+eventType)) == 0 {
			return fmt.Errorf("the value makes no event of type %s", eventType)
		}
		return nil
	}))
}

// await waits until the answer to a GET contains a text.
func (c caller) await(path, text string) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		r, err := c.api.Expect(http.StatusOK, http.MethodGet, path, "")
		if err == nil && !strings.Contains(string(r.Body), text) {
			err = fmt.Errorf("%s has no %s: %.2000s", path, text, r.Body)
		}
		return err
	}))
}

// storeHistory posts measurements that become rows and chunks, events and alarms, for a
// device and for a group.
func (d *releaseData) storeHistory(device ids.Object, group string) {
	for batch := range 12 { // more than a chunk holds
		var list []string
		for i := batch * 100; i < batch*100+100; i++ {
			list = append(list, fmt.Sprintf(`{%s,"type":"power","power":{"P":{"value":%d.5,"unit":"W"}}}`, sourceAndTime(device, time.Duration(1200-i)*time.Second), i))
		}
		d.post(platform.MeasurementsPath, `{"measurements":[%s]}`, strings.Join(list, ","))
	}
	for _, source := range []any{device, group} {
		d.post(platform.MeasurementsPath, `{%s,"type":"old","old":{"n":{"value":18446744073709551615}},"note":"x"}`, sourceAndTime(source, 60*24*time.Hour))
		file := "/event/events/" + d.post("/event/events", `{%s,"type":"door","text":"Opened"}`, sourceAndTime(source, time.Hour)) + "/binaries"
		d.do(http.MethodPost, file, "a picture", "Content-Type", "image/png")
		for i, status := range []string{"ACTIVE", "ACKNOWLEDGED", "CLEARED"} {
			alarm := "/alarm/alarms/" + d.post("/alarm/alarms", `{%s,"type":"smoke%d","text":"Smoke","severity":"MINOR"}`, sourceAndTime(source, time.Duration(i+1)*time.Hour), i)
			d.do(http.MethodPut, alarm, fmt.Sprintf(`{"status":%q}`, status))
			d.watch(alarm)
		}
		d.watch(file, fmt.Sprintf("%s/%v/supportedSeries", platform.ObjectsPath, source),
			fmt.Sprintf("%s/series?source=%v&dateFrom=2000-01-01&dateTo=2100-01-01", platform.MeasurementsPath, source))
	}
	d.watch(platform.MeasurementsPath, platform.MeasurementsPath+"?format=csv", "/event/events?type=door", "/event/events?type=heard", "/alarm/alarms", "/alarm/alarms/count?resolved=false")
}

// storeDefinitions stores what a tenant defines, and bulk operations: one done, one planned.
func (d *releaseData) storeDefinitions(device ids.Object) {
	d.post(backend.ProfilesPath, `{"name":"standard","values":[{"path":"/1/0/1","type":"Integer","value":86400}]}`)
	d.post("/retention/retentions", `{"dataType":"MEASUREMENT","type":"other","maximumAge":7}`)
	d.post("/tenant/options", `{"category":"ui","key":"theme","value":"dark"}`)
	d.do(http.MethodPut, backend.DefaultsPath, `{"lwm2mRequestTimeout":30000}`)
	const bulk = `{"deviceIds":["%v"],%s"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`
	done := platform.BulkOperationsPath + "/" + d.post(platform.BulkOperationsPath, bulk, device, "")
	d.await(done, `"COMPLETED`)
	d.await(done, `"successful":1`)
	d.post(platform.BulkOperationsPath, bulk, device, fmt.Sprintf(`"startDate":%q,`, time.Now().Add(24*time.Hour).UTC().Format(time.RFC3339)))
	d.watch(backend.ProfilesPath, backend.ProfilesPath+"/standard", "/retention/retentions", "/tenant/options", backend.DefaultsPath, platform.BulkOperationsPath, done+"/devices")
}

// storeFirmwareUpdate stores a package, and an update whose device has downloaded half of
// it in a second DTLS session.
func (d *releaseData) storeFirmwareUpdate(t *testing.T) {
	n, keys := node{api: d.api}, secure.Options{Identity: "puller", Key: mouseKey}
	givenKey(t, d.api, "puller")
	puller := must[*apptest.Puller](t)(apptest.NewPuller(securetest.Tunnel(t, d.at.dtls(), keys), "puller", "coaps"))
	p := n.startPull(t, puller)
	second := dial(t, securetest.Tunnel(t, d.at.dtls(), keys))
	p.fetch(t, second, 0, pullBlocks/2)
	firmware := d.post(platform.ObjectsPath, `{"type":"c8y_Firmware","name":"meter"}`)
	d.post(platform.ObjectsPath+"/"+firmware+"/childAdditions", `{"type":"c8y_FirmwareBinary","c8y_Firmware":{"version":"2.0","url":%q}}`, p.file)
	d.watch(backend.PackagesPath + "/" + firmware)
	d.checks = append(d.checks, func() {
		p.fetch(t, second, pullBlocks/2, pullBlocks)
		p.delivered(t, n)
	})
}
