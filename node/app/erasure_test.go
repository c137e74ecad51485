package app_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/dataout/subscriptions"
)

// These tests plant a text and a number of the former customer, and a text of the next one.
const (
	formerText   = "FORMER"
	formerNumber = 731942857
	nextText     = "NEXT"
)

var confirmErasure = []string{platform.ConfirmHeader, api.EffectEraseData}

func erasurePath(device string) string { return platform.DeviceAddress(device, api.ErasureResource) }

func stampOf(t time.Time) string { return t.Format(time.RFC3339Nano) }

// cutoffNow returns a time that lies after everything that has happened, and waits until it is past.
func cutoffNow(t *testing.T) time.Time {
	until := time.Now().Truncate(time.Millisecond).Add(time.Millisecond)
	check(t, apptest.Eventually(func() error {
		if !time.Now().After(until.Add(time.Millisecond)) {
			return fmt.Errorf("it is not yet %s", until)
		}
		return nil
	}))
	return until
}

// erase erases a device, and waits for the end.
func (c caller) erase(device string, until time.Time) (result api.ErasureResult) {
	c.t.Helper()
	body := c.do("POST", erasurePath(device), fmt.Sprintf(`{"until":%q}`, stampOf(until)), confirmErasure...)
	check(c.t, json.Unmarshal(body, &result))
	c.awaitErased(device)
	return result
}

func (c caller) awaitErased(device string) {
	c.t.Helper()
	c.await(erasurePath(device), `Z","discardedReadings"`) // the field unfinished would stand between these
}

func (c caller) postReading(device string, at time.Time, value int) apptest.Reply {
	c.t.Helper()
	body := fmt.Sprintf(`{"source":{"id":%q},"type":"c8y_Temperature","time":%q,"c8y_Temperature":{"T":{"value":%d}}}`, device, stampOf(at), value)
	return must[apptest.Reply](c.t)(c.api.Do("POST", platform.MeasurementsPath, body))
}

// classesWithFormerData returns the classes of the stored records that hold the former customer's text or number.
func classesWithFormerData(t *testing.T, n node) (found string) {
	needles := []string{
		formerText, fmt.Sprint(formerNumber), string(series.Int(formerNumber).Append(nil)),
		string(lwm2m.AppendValue(nil, lwm2m.Integer(formerNumber))), string(lwm2m.AppendValue(nil, lwm2m.Float(formerNumber))),
		string(binary.BigEndian.AppendUint64(nil, math.Float64bits(formerNumber))), string(binary.AppendVarint(nil, formerNumber)),
	}
	for _, class := range wire.StateClasses {
		isFound := false
		check(t, n.EachRecord(class, func(key, value []byte) {
			isFound = isFound || slices.ContainsFunc(needles, func(s string) bool { return strings.Contains(string(key)+string(value), s) })
		}))
		if isFound && class != wire.ClassAudit {
			found += string(rune(class))
		}
	}
	return found
}

// pathsWithFormerData returns those of the API's paths whose response holds the former customer's text or number.
func pathsWithFormerData(c caller, paths []string) (found []string) {
	for _, path := range paths {
		body := string(c.do("GET", path, ""))
		if strings.Contains(body, formerText) || strings.Contains(body, fmt.Sprint(formerNumber)) {
			found = append(found, path)
		}
	}
	return found
}

// plantEverywhere lets a device report a text and a number in every way that the server stores.
func plantEverywhere(t *testing.T, c caller, n node, d *apptest.Device, text string, number int) {
	object := n.object(t, d).ID
	id := object.String()
	sendPayload(t, d, fmt.Sprintf(`"log":[{"n":%d}],"warnings":[%q],"lat":%d.5,"lng":8`, number, text, 40+len(text)))
	sendPayload(t, d, fmt.Sprintf(`"needs":100,"note":%q`, text)) // becomes a dead letter
	c.await(tankPath, `"waiting":0`)
	offset := lwm2m.NewPath(3, 0, 14)
	d.Set(offset, lwm2m.String(text))
	n.run(t, object, "read "+offset.String())
	must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(float64(number))}))
	now := stampOf(time.Now())
	event := c.post(platform.EventsPath, `{"source":{"id":%q},"type":"note","text":%q,"time":%q}`, id, text, now)
	c.do("POST", platform.EventsPath+"/"+event+"/binaries", text, "Content-Type", "text/plain")
	alarm := c.post(platform.AlarmsPath, `{"source":{"id":%q},"type":"tamper","severity":"MAJOR","text":%q,"time":%q}`, id, text, now)
	c.do("PUT", platform.AlarmsPath+"/"+alarm, `{"status":"CLEARED"}`)
}

func TestAnErasureLeavesNoTraceOfTheFormerCustomer(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var event struct{ Type string }
		if json.NewDecoder(r.Body).Decode(&event) != nil || event.Type == "dormouse.event.created" {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer hook.Close()
	config := settings(t.TempDir())
	config.OutboundTargets, config.Shards = "127.0.0.1", 2
	n := start(t, config, app.Options{})
	admin := caller{t, n.api}
	admin.addTank()
	admin.do("PUT", tankPath, `{"fPort":1}`)
	admin.post(alarmrules.Path, `{"name":"rise","path":"/3303/*/5700","measure":"change","levels":[{"severity":"MINOR","above":1e30}]}`)
	kinds := must[[]byte](t)(json.Marshal(changelog.AllKinds.Names()))
	admin.post(subscriptions.Path, `{"name":"all","kinds":%s,"target":{"type":"webhook","url":%q}}`, kinds, hook.URL)
	d := n.device(t, "meter")
	id := n.object(t, d).ID.String()
	admin.do("PUT", platform.DeviceAddress(id, "messages"), `{"recording":true}`)
	for months := range 3 { // late readings are stored as chunks
		admin.postReading(id, time.Now().AddDate(0, -months, 0), formerNumber)
	}
	plantEverywhere(t, admin, n, d, formerText, formerNumber)
	letters := subscriptions.Path + "/all/deadLetters"
	admin.await(letters, `"text":"`+formerText)
	admin.await(subscriptions.Path+"/all/messages", `"CLEARED"`)
	paths := []string{
		platform.MeasurementsPath + "?pageSize=2000", platform.MeasurementsPath + "?pageSize=2000&source=" + id,
		platform.EventsPath + "?pageSize=2000", platform.AlarmsPath + "?status=CLEARED", platform.OperationsPath + "?deviceId=" + id,
		platform.DeviceAddress(id, "values"), platform.DeviceAddress(id, "timeline"), platform.DeviceAddress(id, "messages"),
		tankPath + "/calls", letters, subscriptions.Path + "/all/messages",
	}
	if found := pathsWithFormerData(admin, paths); !slices.Equal(found, paths) {
		t.Errorf("before the erasure, only these paths show the data: %v", found)
	}
	planted := classesWithFormerData(t, n)
	for _, class := range "MWVfvoQ|{}OX" {
		if !strings.ContainsRune(planted, class) {
			t.Errorf("nothing was planted in class %c, only in %s", class, planted)
		}
	}
	until := cutoffNow(t)
	admin.post(platform.AlarmsPath, `{"source":{"id":%q},"type":"open","severity":"MAJOR","text":"still open","time":%q}`, id, stampOf(until.Add(-time.Hour)))
	admin.post(platform.EventsPath, `{"source":{"id":%q},"type":"note","text":"at the cut-off","time":%q}`, id, stampOf(until))

	result := admin.erase(id, until)
	if e := result.Erased; e.Measurements < 4 || e.Events < 4 || e.ClearedAlarms != 1 || e.Operations != 1 || e.Payloads != 1 || e.DeadLetters < 2 || e.LastValues < 4 {
		t.Errorf("counted %+v", e)
	}
	expectNoTrace := func(when string) {
		t.Helper()
		if found := pathsWithFormerData(admin, paths); len(found) > 0 {
			t.Errorf("%s, these paths show erased data: %v", when, found)
		}
		if found := classesWithFormerData(t, n); found != "" {
			t.Errorf("%s, these classes hold erased data: %s", when, found)
		}
	}
	expectNoTrace("after the erasure")
	if object := admin.do("GET", platform.ObjectsPath+"/"+id, ""); strings.Contains(string(object), "c8y_Position") {
		t.Errorf("the position has stayed: %s", object)
	}
	for _, entry := range admin.timeline(id, until.Add(-time.Hour), time.Now().Add(time.Hour)).Entries {
		if entry.Time.Before(until) && entry.Kind != platform.TimelineAlarm && entry.Kind != platform.TimelineHeard {
			t.Errorf("the timeline has kept %+v", entry)
		}
	}
	admin.await(platform.AlarmsPath+"?status=ACTIVE", "still open")
	admin.await(platform.EventsPath, "at the cut-off")
	admin.await(letters, "at the cut-off")
	admin.await(platform.AuditPath, "device.erased")

	late := until.Add(-time.Minute)
	must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(formerNumber), At: lwm2m.Stamp(late.UnixNano())}))
	sendPayload(t, d, fmt.Sprintf(`"log":[{"ts":%d,"n":%.8e}]`, late.Unix(), float64(formerNumber))) // only its results show the number
	admin.await(erasurePath(id), `"discardedReadings":3`)
	if r := admin.postReading(id, late, formerNumber); r.Status != http.StatusUnprocessableEntity {
		t.Errorf("an erased reading was posted: %d", r.Status)
	}
	plantEverywhere(t, admin, n, d, nextText, 5)
	admin.await(letters, `"text":"`+nextText)
	admin.await(platform.OperationsPath+"?deviceId="+id, nextText)
	if got := admin.temperatures(""); !slices.Contains(got, 5) || slices.Contains(got, formerNumber) {
		t.Errorf("the measurements are %v", got)
	}
	// These two logs for troubleshooting show a late upload as it has arrived.
	paths = slices.DeleteFunc(paths, func(p string) bool { return p == platform.DeviceAddress(id, "messages") || p == tankPath+"/calls" })
	expectNoTrace("after late uploads")
}

func TestAnErasureReachesReadingsThatAFastClockHasDatedAfterIt(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	define(t, n.api)
	d := n.device(t, "meter")
	id := n.object(t, d).ID.String()
	const lead = 2 * time.Hour
	sendLog := func(values map[time.Duration]float64) {
		var nodes []lwm2m.Node
		for age, value := range values {
			at := lwm2m.Stamp(time.Now().Add(lead - age).UnixNano())
			nodes = append(nodes, lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(value), At: at})
		}
		must[coap.Code](t)(d.Send(nodes...))
	}
	sendLog(map[time.Duration]float64{5 * time.Hour: 1, 90 * time.Minute: 2, 30 * time.Minute: 3, 0: 4})
	admin.postReading(id, time.Now().Add(10*time.Hour), 5) // no clock explains this date
	admin.postReading(id, time.Now().Add(30*time.Hour), 6) // a device cannot have reported this one

	until := time.Now().Add(-time.Hour)
	request := fmt.Sprintf(`{"until":%q}`, stampOf(until))
	n.refused(t, 409, "The numbers include 2 measurements and 0 events", "POST", erasurePath(id), request)
	reply, err := n.api.Expect(409, "POST", erasurePath(id), request)
	if err != nil || platform.ParsePlan(reply.Body).Effects[0].Counts["misdated"] != 2 {
		t.Errorf("the effect does not count the misdated readings: %v", err)
	}
	result := admin.erase(id, until)
	if got := admin.temperatures(""); !slices.Equal(got, []float64{3, 4, 6}) || result.Erased.Measurements != 3 {
		t.Errorf("%d measurements were erased, and %v are left", result.Erased.Measurements, got)
	}

	admin.postReading(id, time.Now(), 7) // the clock has been set
	admin.erase(id, until)
	if got := admin.temperatures(""); !slices.Equal(got, []float64{3, 4, 6, 7}) {
		t.Errorf("after the same erasure again, %v are left", got)
	}
}

func TestAnErasureIsCheckedAndConfirmed(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	d := n.device(t, "meter")
	id := n.object(t, d).ID.String()
	until := time.Now().Add(-time.Hour).Truncate(time.Second)
	admin.postReading(id, until.Add(-time.Millisecond), 1)
	admin.postReading(id, until, 2)
	inKathmandu := fmt.Sprintf(`{"until":%q,"zone":"Asia/Kathmandu"}`, stampOf(until))
	for _, test := range []struct {
		status              int
		words, device, body string
	}{
		{422, "future", id, fmt.Sprintf(`{"until":%q}`, stampOf(time.Now().Add(time.Hour)))},
		{422, "until", id, `{}`},
		{422, "zone", id, fmt.Sprintf(`{"until":%q,"zone":"Mars"}`, stampOf(until))},
		{404, "no device", "other", inKathmandu},
		{409, "+05:45 (Asia/Kathmandu): 1 measurement, 0 events", "meter", inKathmandu},
	} {
		n.refused(t, test.status, test.words, "POST", erasurePath(test.device), test.body)
	}
	if got := admin.temperatures(""); len(got) != 2 {
		t.Fatalf("a refused request has left %v", got)
	}
	n.runCommand(t, "devices", "erase", "meter", "--until", stampOf(until), "--confirm", api.EffectEraseData)
	admin.expectErasureEntry(id, 1)
	admin.do("POST", erasurePath(id), inKathmandu) // a repetition is harmless
	if result := admin.erase(id, until.Add(-time.Hour)); !result.Until.Equal(until) {
		t.Errorf("the cut-off has moved back to %s", result.Until)
	}
	unsetClock := lwm2m.Stamp(time.Date(2000, 1, 1, 0, 5, 0, 0, time.UTC).UnixNano())
	must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, 14), Value: lwm2m.String(nextText), At: unsetClock}))
	admin.await(platform.DeviceAddress(id, "values"), nextText)
	if got := admin.temperatures(""); !slices.Equal(got, []float64{2}) {
		t.Errorf("the erasure has left %v", got)
	}
}

func TestACutoffFollowsAMoveAndOutlivesTheDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	admin.do("POST", "/tenant/tenants", fmt.Sprintf(`{"id":"water","company":"Water","adminName":"boss","adminPass":%q}`, apptest.AdminPassword))
	water := caller{t, n.api.As("water/boss", apptest.AdminPassword)}
	id := n.object(t, n.device(t, "meter")).ID.String()
	first := time.Now().Add(-2 * time.Hour)
	second := first.Add(time.Hour)
	admin.postReading(id, second.Add(-time.Minute), 1)
	body := fmt.Sprintf(`{"until":%q,"deleted":true}`, stampOf(time.Now()))
	water.expectStatus(404, "GET", erasurePath(id), "")
	water.expectStatus(404, "POST", erasurePath(id), fmt.Sprintf(`{"until":%q}`, stampOf(second)))
	water.expectStatus(403, "GET", api.ErasuresPath, "")
	water.expectStatus(403, "POST", api.ErasuresPath, `{"erasures":[]}`)
	other := n.object(t, n.device(t, "other")).ID.String()
	admin.postReading(other, first, 2)
	water.do("POST", erasurePath("other"), body, confirmErasure...)
	if admin.postReading(other, first, 3).Status != http.StatusCreated || len(admin.temperatures("")) != 3 {
		t.Errorf("another tenant has erased something: %v", admin.temperatures(""))
	}

	admin.erase(id, first)
	admin.do("POST", platform.DeviceAddress(id, "move"), `{"tenant":"water"}`)
	if r := water.postReading(id, first.Add(-time.Minute), 4); r.Status != http.StatusUnprocessableEntity {
		t.Errorf("after the move: %d", r.Status)
	}
	if result := water.erase(id, second); result.Erased.Measurements != 1 {
		t.Errorf("%+v", result)
	}
	water.do("DELETE", platform.ObjectsPath+"/"+id, "")
	water.do("POST", registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	if r := water.postReading(id, second.Add(-time.Minute), 5); r.Status != http.StatusUnprocessableEntity {
		t.Errorf("after the deletion: %d", r.Status)
	}
	list := must[api.ErasureList](t)(apptest.Decode[api.ErasureList](admin.do("GET", api.ErasuresPath, "")))
	i := slices.IndexFunc(list.Erasures, func(e api.Erasure) bool { return e.Tenant == "water" && e.Endpoint == "meter" })
	if i < 0 || len(list.Erasures[i].FormerTenants) != 1 || !list.Erasures[i].FormerTenants[0].Until.Equal(second.Truncate(time.Millisecond)) {
		t.Errorf("%+v", list)
	}
}

// The record that the test commits is all that an erasure is certain to have written when its node is killed.
func TestAnInterruptedErasureFinishesAndLaterOnesAreRepeated(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	config := settings(t.TempDir())
	n := start(t, config, app.Options{})
	admin := caller{t, n.api}
	device := n.object(t, n.device(t, "meter")).ID
	id := device.String()
	now := time.Now().Truncate(time.Second)
	for hours := range 3 {
		admin.postReading(id, now.Add(-time.Duration(hours)*time.Hour-time.Minute), hours)
	}
	begun := history.Cutoff{Endpoint: "meter", Until: now.Add(-2 * time.Hour), Erased: now, IsUnfinished: true}
	check(t, n.PutCutoff(t.Context(), device, &begun))
	check(t, n.Stop())
	n = start(t, config, app.Options{})
	admin = caller{t, n.api}
	admin.awaitErased(id)
	if got := admin.temperatures(""); !slices.Equal(got, []float64{0, 1}) {
		t.Errorf("after the restart: %v", got)
	}

	// The device had moved to a tenant that this cluster does not have, and was erased there.
	later := now.Add(-time.Hour)
	list := api.ErasureList{Erasures: []api.Erasure{{
		Tenant: "water", Endpoint: "meter", Source: id, Until: later, ErasedAt: now,
		FormerTenants: []api.FormerTenant{{Tenant: "management", Left: now, Until: later}},
	}}}
	for i := range api.MaxErasures { // these devices no longer exist
		list.Erasures = append(list.Erasures, api.Erasure{
			Tenant: "management", Endpoint: fmt.Sprint("gone-", i), Source: ids.Object(uint64(i)<<56 + 1<<20).String(), Until: later, ErasedAt: now,
		})
	}
	file := filepath.Join(t.TempDir(), "erasures.json")
	check(t, os.WriteFile(file, must[[]byte](t)(json.Marshal(list)), 0o600))
	if out := n.runCommand(t, "erasures", "repeat", file, "--confirm", api.EffectEraseData); !strings.Contains(out, "201 erasures repeated") {
		t.Error(out)
	}
	admin.expectErasureEntry(id, 1)
	admin.awaitErased(id)
	if out := n.runCommand(t, "erasures", "repeat", file); !strings.HasPrefix(out, "0 erasures repeated") {
		t.Error(out)
	}
	if got := admin.temperatures(""); !slices.Equal(got, []float64{0}) {
		t.Errorf("after the repetition: %v", got)
	}
	if got := strings.Count(n.runCommand(t, "erasures", "list"), `"endpoint"`); got != len(list.Erasures) {
		t.Errorf("%d erasures are listed", got)
	}
}

func TestAnEndDeviceIsErasedApartFromItsGateway(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	newHall(t, n)
	before := time.Now().Add(-time.Hour)
	erased := admin.awaitDevice("hall/1/s0")
	admin.postReading(erased, before, 1)
	admin.postReading(admin.awaitDevice("hall/1/s1"), before, 2)
	admin.erase(admin.awaitDevice("hall/1"), time.Now())
	admin.erase(erased, time.Now())
	if got := admin.temperatures(""); !slices.Equal(got, []float64{2}) || admin.postReading(erased, before, 3).Status != http.StatusUnprocessableEntity {
		t.Errorf("the erasures have left %v", got)
	}

	deleted := admin.awaitDevice("hall/1/s1")
	admin.do("DELETE", platform.ObjectsPath+"/"+deleted, "")
	admin.do("POST", erasurePath("hall/1/s1"), fmt.Sprintf(`{"until":%q,"deleted":true}`, stampOf(time.Now())), confirmErasure...)
	admin.await(api.ErasuresPath, fmt.Sprintf(`"source":%q`, deleted))
}
