package app_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
)

// The payloads of these tests are JSON in a resource of the type String. The script multiplies each reading by its port.
const (
	tankPath   = api.DecodersPath + "/tank"
	tankScript = `function decodeUplink(input) {
		const data = JSON.parse(Buffer.from(input.bytes).toString());
		if (data.needs > input.fPort) return {errors: ["wrong port"]};
		while (data.loops);
		for (const item of data.log || []) item.n *= input.fPort;
		return {data, warnings: data.warnings};
	}`
	tankOutput = `{"lists":{"log":{"time":"ts"}},"position":{"lat":"lat","lng":"lng"},` +
		`"fields":{"log[].n":{"measurement":{"type":"c8y_Temperature","series":"T"},"event":{"type":"read","text":"{value}"}}}}`
)

var tankPayload = lwm2m.NewPath(3303, 0, 5701)

func (c caller) addTank() {
	c.t.Helper()
	c.do("POST", api.DecodersPath, fmt.Sprintf(`{"name":"tank","script":%q,"output":%s}`, tankScript, tankOutput))
	c.do("POST", api.ProtocolsPath, string(model.AppendDDF(nil, []*model.Object{model.Core().Object(3303, lwm2m.V1_0)})))
	c.do("PUT", api.ProtocolsPath+"/3303/resources/5701", `{"customActions":[{"decoder":"tank"}]}`)
}

func sendPayload(t *testing.T, d *apptest.Device, members string) {
	t.Helper()
	if code := must[coap.Code](t)(d.Send(lwm2m.Node{Path: tankPayload, Value: lwm2m.String("{" + members + "}")})); code != coap.Changed {
		t.Fatalf("Send: %s", code)
	}
}

var tankStart = time.Now().Add(-72 * time.Hour).Unix()

// hourly is a log that begins so many hours after tankStart.
func hourly(hour int, values ...int) string {
	var items []string
	for i, n := range values {
		items = append(items, fmt.Sprintf(`{"ts":%d,"n":%d}`, tankStart+int64(hour+i)*3600, n))
	}
	return `"log":[` + strings.Join(items, ",") + "]"
}

// expectReadings waits until the decoder rests. Each reading is then one measurement and one event.
func (c caller) expectReadings(want ...int) {
	c.t.Helper()
	c.await(tankPath, `"waiting":0`)
	c.await(tankPath, `"redecoding":false`)
	var events []int
	for _, raw := range c.list(platform.EventsPath, "&type=read") {
		var e struct {
			Text int `json:",string"`
		}
		check(c.t, json.Unmarshal(raw, &e))
		events = append(events, e.Text)
	}
	slices.Sort(events)
	if got := must[[]int](c.t)(measured(c.api)); !slices.Equal(got, want) || !slices.Equal(events, want) {
		c.t.Errorf("measurements %v and events %v, want %v", got, events, want)
	}
}

func TestScriptFromPayloadToMend(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	admin.addTank()
	one, other := n.device(t, "one"), n.device(t, "other")
	for _, members := range []string{hourly(0, 1, 2), hourly(0, 1, 2), hourly(1, 2, 3), `"log":[{"n":4}]`, `"log":[{"n":4}]`, `"needs":100,` + hourly(9, 9)} {
		sendPayload(t, one, members)
	}
	sendPayload(t, other, `"needs":1,"warnings":["low battery"],`+hourly(0, 5))
	admin.expectReadings(1, 2, 3, 4, 4, 5)
	admin.await(tankPath+"/calls", `"warnings":["low battery"]`)
	admin.await(platform.AlarmsPath, "The script reported an error: wrong port.")

	redecode := func(port int, body string) {
		admin.do("PUT", tankPath, fmt.Sprintf(`{"fPort":%d}`, port))
		admin.do("POST", tankPath+"/redecode", body)
	}
	redecode(10, fmt.Sprintf(`{"device":"%s"}`, n.object(t, one).ID))
	admin.expectReadings(5, 10, 20, 30, 40, 40)
	redecode(2, `{"dateTo":"2020-01-01"}`)
	admin.expectReadings(5, 10, 20, 30, 40, 40)
	redecode(0, `{}`)
	admin.expectReadings(0, 0, 0, 0, 0, 5)
	admin.await(tankPath, `"replaced":5,"failed":1`)
	redecode(100, `{}`)
	admin.do("POST", tankPath+"/dead", `{}`)
	admin.expectReadings(100, 200, 300, 400, 400, 500, 900)

	sendPayload(t, one, `"loops":true`)
	admin.await(tankPath+"/dead", "CPU time")
	for body, words := range map[string]string{
		`{"script":"\n\nfunction ("}`: "line 3", `{"script":" "}`: "empty", `{"script":"x","url":"http://127.0.0.1"}`: "exactly one",
		`{"keepDays":91}`: "keepDays", `{"fPort":256}`: "fPort", `{"secret":"s"}`: "url", `{"builtin":"mbus"}`: "oma-meter", `{"output":{"list":{}}}`: "list",
	} {
		n.refused(t, 422, words, "PUT", tankPath, body)
	}
	admin.do("PUT", tankPath, `{"url":"http://127.0.0.1:1"}`)
	n.refused(t, 422, "service", "POST", tankPath+"/redecode", `{}`)
}

func TestRulesJudgeDecodedFields(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	const onField = `"path":"/3303/*/5701","field":"log[].n"`
	const leak = `{"name":"leak",` + onField + `,"levels":[{"severity":"MAJOR","above":0,"times":3}]}`
	admin.post(alarmrules.Path, leak)
	admin.post(alarmrules.Path, `{"name":"rise",`+onField+`,"measure":"change","levels":[{"severity":"MINOR","above":0,"for":"3h"}]}`)
	admin.post(alarmrules.Path, `{"name":"yard","measure":"distance","area":{"lat":50,"lng":8,"radius":100},"levels":[{"severity":"WARNING","above":0}]}`)
	admin.addTank()
	d := n.device(t, "tank")
	send := func(members ...string) {
		for _, m := range members {
			sendPayload(t, d, m)
		}
		admin.await(tankPath, `"waiting":0`)
	}
	send(hourly(0, 0, 1, 2), hourly(0, 0, 1, 2), `"lat":50,"lng":8`)
	admin.awaitAlarms()
	send(hourly(10, 3, 4, 5), hourly(3, 0, 0), `"lat":51,"lng":8`) // a gap, and its refill
	leaking := admin.awaitAlarms("Rule_leak_0 MAJOR ACTIVE", "Rule_yard WARNING ACTIVE")
	if !slices.ContainsFunc(leaking, func(a ruleAlarm) bool { return a.Text == "leak: Temperature is 5, above 0 for at least 2 hours." }) {
		t.Errorf("%+v", leaking)
	}
	admin.await(platform.ObjectsPath+"/"+n.object(t, d).ID.String(), `"c8y_Position":{"lat":51,"lng":8}`)
	send(hourly(13, 6, 0))
	admin.post(alarmrules.Path, `{"name":"dry",`+onField+`,"levels":[{"severity":"MAJOR","below":1}]}`) // by the last value
	admin.awaitAlarms("Rule_dry_0 MAJOR ACTIVE", "Rule_leak_0 MAJOR CLEARED", "Rule_rise_0 MINOR CLEARED", "Rule_yard WARNING ACTIVE")
	admin.post(alarmrules.Path, `{"name":"jump",`+onField+`,"measure":"change","levels":[{"severity":"MINOR","above":1}]}`)
	send(hourly(71, -5, -4, -3, -2), hourly(75, -1)) // the clock is ahead
	admin.awaitAlarms("Rule_dry_0 MAJOR ACTIVE", "Rule_leak_0 MAJOR CLEARED", "Rule_rise_0 MINOR ACTIVE", "Rule_rise_0 MINOR CLEARED", "Rule_yard WARNING ACTIVE")
	for rule, want := range map[string]string{leak: `"total":1`, strings.Replace(leak, "log[].n", "n", 1): "include log[].n of /3303/0/5701"} {
		if got := admin.do("POST", alarmrules.Path+"/preview", rule); !strings.Contains(string(got), want) {
			t.Errorf("the preview is %s, want %s", got, want)
		}
	}
}

func TestKeptPayloadsEnd(t *testing.T) {
	s, _ := newFollowedSale(t)
	s.addTenant(buyer)
	admin := caller{t, s.api}
	as := func(tenant string) caller { return caller{t, s.api.As(tenant+"/"+boss, apptest.AdminPassword)} }
	admin.addTank()
	s.id = s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.device = s.node.device(t, "meter")
	expectRecords := func(fields, payloads int) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			if all := s.mentions(wire.ObjectKey(must[ids.Object](t)(ids.ParseObject(s.id)))); all[wire.ClassFields] != fields || all[wire.ClassPayload] != payloads {
				return fmt.Errorf("%d records of fields and %d payloads, want %d and %d", all[wire.ClassFields], all[wire.ClassPayload], fields, payloads)
			}
			return nil
		}))
	}
	sendPayload(t, s.device, hourly(0, 1))
	as(seller).expectReadings(1)
	if shown := as(seller).do("GET", tankPath, ""); strings.Contains(string(shown), "decodeUplink") {
		t.Errorf("an inherited decoder is %s", shown)
	}
	admin.do("PUT", tankPath, `{"fPort":2,"keepDays":1}`)
	admin.do("POST", tankPath+"/redecode", `{}`)
	admin.expectReadings()
	as(seller).expectReadings(1)
	expectRecords(1, 1)
	s.move(seller, buyer)
	expectRecords(1, 0)
	sendPayload(t, s.device, hourly(1, 1))
	expectRecords(1, 1)
	admin.do("PUT", tankPath, `{"keepDays":0}`, platform.ConfirmHeader, "expire-data")
	expectRecords(1, 0)
	s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
	expectRecords(0, 0)
}

// The script is slow, so that payloads wait when a node dies.
func TestScriptsOutlastKill(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	key := keyFile(t, 7)
	member := func(name string) *mate { return newMate(t, name, "--seal-key-file", key) }
	one, two, three := member("one"), member("two"), member("three")
	one.start()
	two.start(one)
	three.start(one)
	formed(t, 3, one, two, three)
	one.settled()
	admin := caller{t, two.api}
	admin.addTank()
	admin.do("PUT", tankPath, fmt.Sprintf(`{"script":%q}`, "for (const end = Date.now() + 5; Date.now() < end;);"+tankScript))
	for _, m := range []*mate{one, three} {
		caller{t, m.api}.await(tankPath, "const end")
	}
	var want, doubled []int
	readings := 72
	if raced { // the script engine is many times slower, so fewer payloads keep it just as busy
		readings = 24
	}
	for i := 0; i < readings; i += 3 {
		d := device(t, two.coap(), fmt.Sprint("tank-", i))
		for _, members := range []string{hourly(0, i, i+1), fmt.Sprintf(`"log":[{"n":%d}]`, i+2), hourly(0, i, i+1)} {
			sendPayload(t, d, members)
		}
		want, doubled = append(want, i, i+1, i+2), append(doubled, 2*i, 2*i+2, 2*i+4)
	}
	one.kill()
	admin.expectReadings(want...)
	one.start(two)
	formed(t, 3, one, two, three)
	two.settled()
	admin.do("PUT", tankPath, `{"fPort":2}`)
	admin.do("POST", tankPath+"/redecode", `{}`)
	three.kill()
	admin.expectReadings(doubled...)
}
