package app_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/alarmrules"
)

const warmRule = `{"name":"warm","path":"/3303/*/5700","observe":false,"text":"{value} is beyond {limit}",` +
	`"levels":[{"severity":"WARNING","above":8,"for":"2h"},{"severity":"CRITICAL","above":15}]}`

// upload sends temperatures that are an hour apart.
func upload(t *testing.T, d *apptest.Device, first time.Time, values ...float64) {
	t.Helper()
	var nodes []lwm2m.Node
	for i, v := range values {
		nodes = append(nodes, lwm2m.Node{Path: temperature, Value: lwm2m.Float(v), At: lwm2m.Stamp(first.Add(time.Duration(i) * time.Hour).UnixNano())})
	}
	if code := must[coap.Code](t)(d.Send(nodes...)); code != coap.Changed {
		t.Fatalf("Send: %s", code)
	}
}

type ruleAlarm struct {
	ID, Type, Status, Severity, Text string
	Rule                             alarmrule.Fragment `json:"dormouse_Rule"`
}

// awaitAlarms waits until the alarms of rules are these, each as "Rule_warm_0 WARNING ACTIVE", in the order of those texts.
func (c caller) awaitAlarms(want ...string) (alarms []ruleAlarm) {
	c.t.Helper()
	check(c.t, apptest.Eventually(func() error {
		var got []string
		alarms = nil
		for _, raw := range c.list(platform.AlarmsPath, "") {
			var a ruleAlarm
			if check(c.t, json.Unmarshal(raw, &a)); a.Rule.Name != "" {
				alarms, got = append(alarms, a), append(got, strings.TrimPrefix(a.Type, "dormouse_")+" "+a.Severity+" "+a.Status)
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("the alarms are %q, want %q", got, want)
		}
		return nil
	}))
	return alarms
}

func TestPreviewEvaluatesLastValues(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	for name, level := range map[string]int64{"low": 9, "full": 90} {
		if code := must[coap.Code](t)(n.device(t, name).Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(level)})); code != coap.Changed {
			t.Fatalf("Send: %s", code)
		}
	}
	const rule = `{"name":"battery","path":"/3/0/9","observe":false,"levels":[{"severity":"MAJOR","below":10}]}`
	out, _ := typed(t, n)(cli.Done, rule, "rules", "try", "-", "--json")
	var p alarmrules.Preview
	if check(t, json.Unmarshal([]byte(out), &p)); p.Tested != 0 || p.AtOnce != 1 || p.Total != 1 || p.Alarms[0].Name != "low" || !p.Alarms[0].ByLastValue {
		t.Errorf("the preview is %s", out)
	}
	admin.post(alarmrules.Path, rule)
	if a := admin.awaitAlarms("Rule_battery MAJOR ACTIVE")[0]; a.Text != "battery: Battery level is 9 %, below 10 %." {
		t.Errorf("the text is %q", a.Text)
	}
}

func TestAlarmRuleFromPreviewToRemoval(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	hook := new(receiver)
	server := httptest.NewServer(hook)
	defer server.Close()
	c := settings(t.TempDir())
	c.OutboundTargets, c.Shards = "127.0.0.1", 2
	n := start(t, c, app.Options{})
	admin, run := caller{t, n.api}, typed(t, n)
	says := func(line, in, pattern string) string {
		t.Helper()
		out, told := run(cli.Done, in, strings.Fields(line)...)
		if !regexp.MustCompile("(?s)" + pattern).MatchString(out + told) {
			t.Errorf("%s: %s%s\nwant %s", line, out, told, pattern)
		}
		return out
	}
	says("rules list", "", "no alarm rules")
	says("types add 3303", "", "3303")
	admin.do("PUT", "/service/lwm2m-agent/deviceProtocols/3303/resources/5700", `{"measurement":{"type":"heat","series":"heat.T"}}`)
	run(cli.Done, "", "subscriptions", "add", "on-call", server.URL, "--kinds", "alarms", "--filter", "severity eq 'CRITICAL' or dormouse_Rule.worst eq 'CRITICAL'")
	check(t, apptest.Eventually(func() error { // endpoints see a change of definitions some milliseconds later
		if out, _ := run(cli.Done, warmRule, "rules", "try", "-", "--json"); !strings.Contains(out, "heat.T") {
			return errors.New(out)
		}
		return nil
	}))
	fridge, first := n.device(t, "fridge"), time.Now().Add(-24*time.Hour).Truncate(time.Second).UTC()
	hour := func(n time.Duration) time.Time { return first.Add(n * time.Hour) }
	for i := range 5 {
		n.device(t, fmt.Sprint("mute-", i))
	}
	upload(t, fridge, first, 9, 9, 9, 16, 4, 9)
	says("rules try -", warmRule, `6 devices. Blind: 5. Tested: 1. Without history: 5.*fridge +/3303/0/5700 +critical +`+hour(2).Format(time.RFC3339)+" +"+hour(4).Format(time.RFC3339))
	says("rules add -", warmRule, "warm was saved")
	admin.await(alarmrules.Path, `"devices":6,"blind":5,"open":0`)
	says("rules blind warm", "", "mute-3 +The device has not reported a value")
	var blind []string
	check(t, n.api.Each(alarmrules.PathOf("warm")+"/blind?pageSize=2", "devices", func(item []byte) error { blind = append(blind, idOf(item)); return nil }))
	if slices.Sort(blind); len(blind) != 5 || len(slices.Compact(blind)) != 5 {
		t.Errorf("the pages have %v", blind)
	}

	upload(t, fridge, hour(6), 9, 10)
	if a := admin.awaitAlarms("Rule_warm_0 WARNING ACTIVE")[0]; !a.Rule.Raised.Equal(hour(7)) || a.Text != "10 is beyond 8" {
		t.Errorf("%+v", a)
	}
	says("rules shelve warm 8h fridge", "", `suppressed \(shelved\) for device`)
	admin.awaitAlarms("Rule_warm_0 WARNING ACKNOWLEDGED")
	upload(t, fridge, hour(8), 17, 18)
	says("rules shelve warm 1s fridge", "", "")
	admin.awaitAlarms("Rule_warm_0 CRITICAL ACTIVE")
	upload(t, fridge, hour(10), 19, 20, 11, 12)
	says("rules change -", says("rules show warm", "", `"for": "2h"`), "warm was saved")
	admin.awaitAlarms("Rule_warm_0 WARNING ACTIVE")
	says("rules remove warm", "", "removed")
	cleared := admin.awaitAlarms("Rule_warm_0 WARNING CLEARED")[0]
	n.refused(t, 422, "must stay CLEARED", "PUT", platform.AlarmsPath+"/"+cleared.ID, `{"status":"ACKNOWLEDGED"}`)
	if hook.await(t, "12 "); !slices.Equal(slices.Compact(hook.all()), []string{"18 is beyond 15", "11 is beyond 8", "12 is beyond 8"}) {
		t.Errorf("the subscription has heard %q", hook.all())
	}

	guide := regexp.MustCompile("(?s)```json\n(.*?)```").FindAllSubmatch(must[[]byte](t)(os.ReadFile("../../docs/alarms.md")), -1)
	for _, rule := range guide[:5] {
		says("rules add -", string(rule[1]), "was saved")
	}
	says("rules list", "", "battery.*yard.*The group Harbour in the rule's filter does not exist")
}

func TestAlarmRuleObservesItsGroup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin, inside, outside := caller{t, n.api}, n.device(t, "inside"), n.device(t, "outside")
	inside.Set(temperature, lwm2m.Float(20))
	admin.post(alarmrules.Path, "%s", strings.Replace(warmRule, `"observe":false`, `"filter":"group:Harbour"`, 1))
	members := platform.ObjectsPath + "/" + admin.post(platform.ObjectsPath, `{"name":"Harbour","c8y_IsDeviceGroup":{}}`) + "/childAssets"
	id := n.object(t, inside).ID.String()
	admin.post(members, `{"managedObject":{"id":%q}}`, id)
	admin.awaitAlarms("Rule_warm_0 CRITICAL ACTIVE")
	if all := admin.list(platform.AlarmsPath, "&source="+id); len(all) != 1 || outside.Token(temperature) != nil {
		t.Errorf("the other device is observed, or the object wants a device type: %s", all)
	}
	admin.do("DELETE", members+"/"+id, "")
	admin.awaitAlarms("Rule_warm_0 CRITICAL CLEARED")
}

func TestAlarmsOfRulesEndWithTheOwner(t *testing.T) {
	suite.Integration(t)
	s, f := newFollowedSale(t)
	s.addTenant(buyer)
	as := func(tenant string) caller { return caller{t, s.api.As(tenant+"/"+boss, apptest.AdminPassword)} }
	s.id = s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	s.device = s.node.device(t, "meter")
	s.create(seller, alarmrules.Path, warmRule)
	s.ask(buyer, 404, "GET", alarmrules.PathOf("warm"), "")
	s.create(buyer, alarmrules.Path, strings.Replace(warmRule, "CRITICAL", "MINOR", 1))
	s.ask(buyer, 404, "POST", alarmrules.PathOf("warm")+"/shelve", `{"for":"1h","deviceId":"`+s.id+`"}`)
	s.send(temperature, lwm2m.Float(20))
	f.want(changelog.Alarms, "alarm.created")
	s.move(seller, buyer)
	if data := f.want(changelog.Alarms, "alarm.updated"); !strings.Contains(data, "CLEARED") {
		t.Errorf("the seller hears %s", data)
	}
	as(seller).awaitAlarms()
	as(buyer).awaitAlarms("Rule_warm_0 CRITICAL CLEARED", "Rule_warm_0 MINOR ACTIVE")
	s.ask(buyer, 204, "DELETE", platform.ObjectsPath+"/"+s.id, "")
	as(buyer).awaitAlarms()
	if id := must[ids.Object](t)(ids.ParseObject(s.id)); s.mentions(wire.ObjectKey(id))[wire.ClassRuleState] != 0 {
		t.Error("the state outlives its device")
	}
}

// The devices that stand for the sound ones have a long lifetime, so that they are never due.
func TestSilentCellRaisesOneAlarm(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	inCell := func(name string, cell int, lifetime string) *apptest.Device {
		d := n.device(t, name)
		must[coap.Code](t)(d.Update(lifetime))
		admin.do("PUT", platform.ObjectsPath+"/"+n.object(t, d).ID.String(), fmt.Sprintf(`{"c8y_Mobile":{"cellId":%d}}`, cell))
		return d
	}
	var silent []*apptest.Device
	for i := range 30 {
		silent = append(silent, inCell(fmt.Sprint("silent-", i), 4711, "lt=1"))
	}
	for i := range 35 {
		inCell(fmt.Sprint("sound-", i), 4711+i/10, "lt=86400")
	}
	inCell("alone", 4712, "lt=1")
	admin.post(alarmrules.Path, `{"name":"silent","measure":"silence","levels":[{"severity":"MAJOR","times":1}]}`)
	admin.awaitAlarms("Flood_silent MAJOR ACTIVE", "Rule_silent MAJOR ACTIVE")
	admin.await(platform.AlarmsPath+"?type=dormouse_Flood_silent", "30 of the 40 devices in radio cell 4711.")
	admin.post(alarmrules.PathOf("silent")+"/shelve", `{"for":"1h"}`)
	admin.awaitAlarms("Flood_silent MAJOR ACKNOWLEDGED", "Rule_silent MAJOR ACKNOWLEDGED")
	for _, d := range silent[1:] {
		check(t, d.Register())
	}
	admin.post(alarmrules.PathOf("silent")+"/shelve", `{"for":"0s"}`)
	admin.awaitAlarms("Flood_silent MAJOR CLEARED", "Rule_silent MAJOR ACKNOWLEDGED", "Rule_silent MAJOR ACTIVE")
}

// Each device is in the middle of two durations when a node dies: one that a reading completes, and one that time does.
func TestDurationsOutlastKillAndRestore(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	key, backups := keyFile(t, 7), t.TempDir()
	member := func(name string) *mate { return newMate(t, name, "--seal-key-file", key) }
	one, two, three := member("one"), member("two"), member("three")
	one.start()
	two.start(one)
	three.start(one)
	formed(t, 3, one, two, three)
	one.settled()
	admin, first := caller{t, two.api}, time.Now().Add(-24*time.Hour).Truncate(time.Second)
	admin.post(alarmrules.Path, warmRule)
	admin.post(alarmrules.Path, `{"name":"door","path":"/3303/0/5601","observe":false,"hold":true,"levels":[{"severity":"MINOR","above":0,"for":"10s"}]}`)
	const count = 24 // so that each node leads some
	var devices []*apptest.Device
	for i := range count {
		devices = append(devices, device(t, two.coap(), fmt.Sprint("fridge-", i)))
		upload(t, devices[i], first, 9, 9)
	}
	opened := time.Now().Add(-time.Second).Truncate(time.Second)
	for _, d := range devices {
		must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5601), Value: lwm2m.Float(1), At: lwm2m.Stamp(opened.UnixNano())}))
	}
	three.tell("backup", backups)
	one.kill()
	completeAt := func(at *mate) {
		t.Helper()
		for i := range count {
			upload(t, device(t, at.coap(), fmt.Sprint("fridge-", i)), first.Add(2*time.Hour), 9, 9)
		}
		due := map[string]time.Time{"warm": first.Add(2 * time.Hour), "door": opened.Add(10 * time.Second)}
		want := slices.Sorted(slices.Values(slices.Repeat([]string{"Rule_door MINOR ACTIVE", "Rule_warm_0 WARNING ACTIVE"}, count)))
		for _, a := range (caller{t, at.api}).awaitAlarms(want...) {
			if !a.Rule.Raised.Equal(due[a.Rule.Name]) {
				t.Errorf("%+v, want it raised at %s", a, due[a.Rule.Name])
			}
		}
	}
	completeAt(two)
	two.kill()
	three.kill()
	single := member("single")
	single.tell("restore", backups, "--data", single.data, "--seal-key-file", key)
	single.startWith()
	single.serves()
	completeAt(single)
}

func TestPreviewGoesByTheTimesOfTheLiveRule(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin, first := caller{t, n.api}, time.Now().Add(-24*time.Hour)
	for _, name := range []string{"by-arrival", "believed"} {
		d := n.device(t, name)
		admin.do("PUT", platform.ObjectsPath+"/"+n.object(t, d).ID.String(), fmt.Sprintf(`{"enableResourceLevelTimestamp":%v}`, name == "believed"))
		list := d.New(coap.Confirmable, coap.POST, d.Location)
		list.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
		list.Payload = []byte("</6/0>")
		must[*coap.Message](t)(d.Exchange(list))
		for hour := range int64(3) {
			must[coap.Code](t)(d.Send(lwm2m.Node{Path: lwm2m.NewPath(6, 0, 0), Value: lwm2m.Float(55)}, lwm2m.Node{Path: lwm2m.NewPath(6, 0, 1), Value: lwm2m.Float(10)},
				lwm2m.Node{Path: lwm2m.NewPath(6, 0, 5), Value: lwm2m.Integer(first.Unix() + 3600*hour)}))
		}
	}
	var p alarmrules.Preview
	const rule = `{"measure":"distance","area":{"lat":54,"lng":10,"radius":500},"levels":[{"severity":"MAJOR","above":0,"for":"2h"}]}`
	if check(t, json.Unmarshal(admin.do("POST", alarmrules.PreviewPath, rule), &p)); p.Tested != 2 || p.Total != 1 || p.Alarms[0].Name != "believed" {
		t.Errorf("%+v", p)
	}
}

func TestPreviewKnowsTheReadingsBeforeItsRange(t *testing.T) {
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	admin := caller{t, n.api}
	typed(t, n)(cli.Done, "", "types", "add", "3303")
	admin.do("PUT", "/service/lwm2m-agent/deviceProtocols/3303/resources/5700", `{"measurement":{"type":"heat","series":"heat.T"}}`)
	preview := func(times int) (p alarmrules.Preview) {
		rule := fmt.Sprintf(`{"path":"/3303/0/5700","levels":[{"severity":"MAJOR","above":8,"times":%d}]}`, times)
		check(t, json.Unmarshal(admin.do("POST", alarmrules.PreviewPath, rule), &p))
		return p
	}
	check(t, apptest.Eventually(func() error {
		if preview(1).Series == "" {
			return errors.New("the mapping is not in force")
		}
		return nil
	}))
	upload(t, n.device(t, "fridge"), time.Now().Add(-alarmrules.DefaultRange-210*time.Minute), 9, 9, 9, 9, 9, 9)
	for times, alarms := range map[int]int{6: 1, 7: 0} {
		if p := preview(times); p.Total != alarms || len(p.Warnings) != 1-alarms {
			t.Errorf("a rule that needs %d of the six readings: %+v", times, p)
		}
	}
}
