package browser

import (
	"fmt"
	"net/http"
	"path"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
	"dormouse/node/service/alarmrules"
)

const (
	rulesPage     = "/ui/alarms/rules"
	batterySeries = `{"measurement":{"type":"c8y_Battery","series":"c8y_Battery.level","unit":"%"}}`
)

// townRules gives the town a rule with alarms, and one that is blind and has a shelf.
func (n *node) townRules(t *testing.T) {
	t.Helper()
	n.expect(t, http.StatusCreated, http.MethodPost, alarmrules.Path, `{"name":"battery","path":"/3/0/9","observe":false,"filter":"pool,hall","levels":[{"severity":"WARNING","below":40}]}`)
	n.expect(t, http.StatusCreated, http.MethodPost, alarmrules.Path, `{"name":"frost","path":"/3303/*/5601","observe":false,"filter":"Deich",
		"levels":[{"severity":"MINOR","below":{"field":"limits.cold","default":3},"for":"2h"},{"severity":"CRITICAL","below":0}]}`)
	n.store(t, http.MethodPost, alarmrules.PathOf("frost")+"/shelve", fields{"for": "8h", "deviceId": townEndpoint(3)})
}

func sendBattery(t *testing.T, d *apptest.Device, level int64) {
	t.Helper()
	value := lwm2m.Node{Path: lwm2m.NewPath(3, 0, 9), Value: lwm2m.Integer(level)}
	d.Set(value.Path, value.Value)
	if code, err := d.Send(value); err != nil || code != coap.Changed {
		t.Fatal(code, err)
	}
}

// Somebody chooses "battery", sees whom it is blind for and what it would have raised, saves it, gets the alarm and shelves it.
func TestBatteryRule(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.becomes(t, "3/resources/9", batterySeries)
	weak := n.device(t, "weak")
	for d, levels := range map[*apptest.Device][]int64{weak: {48, 45, 40, 33, 27, 22}, n.device(t, "replaced"): {30, 24, 15, 8, 100, 98}} {
		for day, level := range levels {
			n.store(t, http.MethodPost, "/measurement/measurements", fields{"source": fields{"id": path.Base(n.page(t, d))}, "type": "c8y_Battery",
				"time": time.Now().AddDate(0, 0, day-len(levels)), "c8y_Battery": fields{"level": fields{"value": level, "unit": "%"}}})
		}
		sendBattery(t, d, levels[len(levels)-1])
	}
	n.device(t, "mains-1")
	n.device(t, "<b>mains-2</b>")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Alarms")
	w.press("Alarm rules")
	w.see("No alarm rules yet")
	w.inspect("rules-none")
	w.press("Start from “battery”")
	w.fill("Below", "20,5")
	w.press("Preview")
	w.see("“20,5” is not a valid number")
	w.expected("422")
	w.picture("rule-wrong")
	w.fill("Below", "20.5")
	w.press("Preview")
	for _, text := range []string{"The rule would have raised 1 alarm", "Cannot evaluate 2 of 4 devices", "not reported a value for /3/0/9", "<b>mains-2</b>", "Warning below 20.5 %"} {
		w.see(text)
	}
	w.until("both levels and the alarm", `document.querySelectorAll(".chart .limit").length === 2 && /replaced\s+Major[^]+until/.test(document.querySelector(".raised").innerText)`)
	w.inspectInPlace("rule-preview")
	w.resize(phone)
	ask[bool](w, `document.getElementById("preview").scrollIntoView(), true`)
	w.picture("rule-preview-below")

	w.press("Save")
	w.see("No open alarm")
	w.press("Cannot evaluate 2 of 4 devices")
	w.see("<b>mains-2</b>\tThe device has not reported a value")
	sendBattery(t, weak, 18)
	w.press("1 open alarm")
	w.see("weak: battery: Battery level is 18 %, below 20.5 %.")
	w.press("Shelve…")
	w.fill("For", "2h")
	w.press("Shelve")
	w.see("Shelved for weak until")
	w.press("1 open alarm")
	w.until("the shelf", `document.querySelector(".alarms .tag").innerText.startsWith("Shelved until")`)
	w.press("Open the rule")
	w.press("End now")
	w.awaitGone("Shelved")

	w.press("Remove…")
	w.press("Remove the rule")
	w.see("No alarm rules yet")
	w.visit("/ui/people/audit?topic=settings")
	for _, did := range []string{"created", "shelved", "ended a shelving period of", "deleted"} {
		w.see(did + " the alarm rule battery")
	}
	w.picture("rule-audit")
}

// Without scripts, Record keeps the form. A change keeps all members, and does not replace a newer one unasked.
func TestRuleFormWithoutScripts(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop).withoutScripts()
	w.signIn("admin", apptest.AdminPassword)
	for _, preset := range []struct{ id, object string }{{"battery", "Device"}, {"range", "Temperature"}, {"leak", "Water meter"}} {
		w.visit(rulesPage + "/_new?preset=" + preset.id)
		w.fill("Name", "my-"+preset.id)
		w.press("Preview")
		w.see("is not recorded")
		w.picture("rule-record-" + preset.id)
		w.press("Record " + preset.object)
		w.see("recorded from now on")
		w.lacks("is not recorded")
		w.press("Save")
		w.see("my-" + preset.id)
	}
	for i, members := range []string{
		`"path":"/3303/*/5700","hold":true,"observe":"pmin=1&pmax=60","text":"\n</textarea> \"{value}\"\n","levels":[{"severity":"MINOR","above":{"field":"a.b","default":0}},
			{"severity":"CRITICAL","below":-1.5},{"severity":"WARNING","above":{"field":"c"}},{"severity":"MAJOR","above":9,"for":"90m","times":2}]`,
		`"measure":"distance","observe":false,"area":{"polygon":[{"lat":0,"lng":0},{"lat":1,"lng":1},{"lat":-1.5,"lng":1}]},"levels":[{"severity":"MAJOR","above":0}]`,
		`"measure":"silence","flood":0,"levels":[{"severity":"MAJOR","times":3}]`,
	} {
		name := fmt.Sprint("r", i)
		rule := `{"name":"` + name + `",` + members
		var before, after alarmrules.Rule
		n.expect(t, http.StatusCreated, http.MethodPost, alarmrules.Path, rule+"}")
		n.readJSON(t, alarmrules.PathOf(name), &before)
		w.visit(rulesPage + "/" + name + "/edit")
		n.expect(t, http.StatusOK, http.MethodPut, alarmrules.PathOf(name), rule+`,"filter":"other"}`)
		w.press("Preview")
		w.see("The rule applies to no devices")
		w.picture("rule-" + string(before.Measure))
		w.press("Save")
		w.see("Add a rule")
		before.Filter = "other" // the form does not undo the change that was made while it was open
		if n.readJSON(t, alarmrules.PathOf(name), &after); !reflect.DeepEqual(before.Definition, after.Definition) {
			t.Errorf("%+v became %+v", before.Definition, after.Definition)
		}
	}
	w.expected("422") // objects without a device type
}

// The alarm of a flood shelves its rule for all devices.
func TestRuleFloodAlarm(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.expect(t, http.StatusCreated, http.MethodPost, alarmrules.Path, `{"name":"quiet","measure":"silence","levels":[{"severity":"MAJOR","times":3}]}`)
	n.store(t, http.MethodPost, "/alarm/alarms", fields{"source": fields{"id": n.absentDevice(t, "a")}, "type": "dormouse_Flood_quiet", "severity": "MAJOR", "text": "x", "time": time.Now()})
	const page = rulesPage + "/quiet/shelve"
	r := reader(t, n)
	r.await(t, "/ui/alarms", `"`+page+`"`)
	form := r.openForm(t, page)
	r.submit(t, page, form, 422, "the number 8 needs a unit", "do", "shelve", "for", "8")
	r.submit(t, page, form, 422, `value="31d"`, "for", "31d")
	first := r.submit(t, page, form, 200, "Shelved for all devices", "for", "1h")
	second := r.submit(t, page, r.openForm(t, page), 200, "The alarm rule quiet has been shelved.", "do", "shelve", "for", "2h")
	if !strings.Contains(first, ">Undo<") || strings.Contains(second, ">Undo<") {
		t.Errorf("only the first shelving can be undone, but the pages are:\n%s\n%s", first, second)
	}
}

// The alarm of a mapping shows its newest value, and becomes a rule.
func TestRuleFromMapping(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.becomes(t, "3/resources/9", `{"alarm":{"type":"low_battery","status":"ACTIVE","severity":"MINOR","text":"Only {value} %","when":{"type":"number","rule":"lowerOrEqual","value":"20"}}}`)
	d := n.device(t, "weak")
	sendBattery(t, d, 19)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for i, page := range []string{"/ui/alarms", n.page(t, d) + "/alarms"} {
		w.visit(page)
		w.see("Only 19 %")
		w.see("Make this a rule")
		sendBattery(t, d, int64(12-i))
		w.see(fmt.Sprint("Newest value: ", 12-i))
	}
	w.picture("rule-mapping-alarm")
	w.press("Make this a rule")
	w.see("The mapping continues to raise")
	w.picture("rule-from-mapping")
	w.press("Save")
	w.see("MINOR when Battery Level (/3/0/9) is below 21.")
	w.press("1 open alarm")
	w.see("Only 11 %")
}
