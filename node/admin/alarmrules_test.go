package admin_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/selections/selectionstest"
	"dormouse/node/service/telemetry"
)

func init() {
	features["AlarmRuleRoutes"] = feature{
		declared: admin.AlarmRuleRoutes(nil),
		serve: func(_ *testing.T, group *system.Group) admin.RouteSet { // without shards; the tests of node/app have devices
			door, _ := group.Door()
			door.Env.Model = model.Core()
			door.Env.ProtocolsChanged = func(now time.Time) time.Time { return now }
			noMeasurement := func(_, _, _ string) *devicetype.Measurement { return nil }
			return admin.AlarmRuleRoutes(alarmrules.New(alarmrules.Options{Group: group, Selections: selectionstest.WithGroups(nil), FieldMeasurement: noMeasurement,
				Data: telemetry.New(telemetry.Options{Door: door, Env: door.Env})}))
		},
		populate: func(w *world, _ string) map[string]string {
			w.want(201, "POST", alarmrules.Path, ruleOn("warm", "/3303/*/5700"))
			return map[string]string{"alarmRule": "warm"}
		},
	}
	signed["POST "+alarmrules.PreviewPath] = "it changes nothing"
	openWhenFull = append(openWhenFull, "POST /alarmRules/preview", "POST /{alarmRule}/shelve")
}

func ruleOn(name, path string) string {
	return fmt.Sprintf(`{"name":%q,"path":%q,"levels":[{"severity":"MAJOR","above":8}]}`, name, path)
}

func TestAlarmRuleRequests(t *testing.T) {
	w, _ := inhabited(t, "")
	warm := alarmrules.PathOf("warm")
	if shown := w.want(200, "GET", warm, "").body; w.want(200, "PUT", warm, shown).body != shown {
		t.Errorf("a PUT of %s changes the rule", shown)
	}
	for i := 1; i < alarmrule.MaxPerResource; i++ {
		w.want(201, "POST", alarmrules.Path, ruleOn(fmt.Sprint("warm-", i), fmt.Sprintf("/3303/%d/5700", i)))
	}
	for _, c := range []struct {
		status                   int
		method, path, body, want string
	}{
		{409, "POST", alarmrules.Path, ruleOn("warm", "/3/0/9"), "already"},
		{429, "POST", alarmrules.Path, ruleOn("ninth", "/3303/0/5700"), "at most 8 rules for the same resource"},
		{422, "POST", alarmrules.Path, ruleOn("a", "/11/0/6"), "secret"},
		{422, "POST", alarmrules.PreviewPath, ruleOn("a", "/11/*/6"), "secret"},
		{422, "POST", alarmrules.Path, ruleOn("a", "/3/0/4"), "executable resource"},
		{422, "POST", alarmrules.Path, ruleOn("a", "/3/0/7"), "/3/0/7/* for every instance"},
		{422, "POST", alarmrules.Path, ruleOn("a", "/3/0/9/0"), "only a single value"},
		{422, "POST", alarmrules.Path, ruleOn("a", "/3/0/99"), "not a resource of any known device type"},
		{422, "POST", alarmrules.PreviewPath + "?dateFrom=2001-01-01", ruleOn("a", "/3/0/9"), "366 days"},
		{422, "PUT", warm, ruleOn("other", "/3/0/9"), "renamed"},
		{404, "PUT", alarmrules.PathOf("other"), ruleOn("other", "/3/0/9"), `alarm rule \"other\" does not exist`},
		{422, "POST", warm + "/shelve", `{}`, "for: must be a duration"},
		{422, "POST", warm + "/shelve", `{"for":8}`, "with its unit"},
		{422, "POST", warm + "/shelve", `{"for":"8h","deviceId":""}`, "must be the ID of a device"},
		{422, "POST", warm + "/shelve", `{"for":"8h","device":"7"}`, "deviceId"},
		{404, "POST", warm + "/shelve", `{"for":"8h","deviceId":"nobody"}`, "no device"},
		{400, "GET", warm + "/blind?cursor=x", "", "cursor"},
	} {
		if got := w.want(c.status, c.method, c.path, c.body).body; !strings.Contains(got, c.want) {
			t.Errorf("%s %s: %s, want %s", c.method, c.body, got, c.want)
		}
	}
	w.want(200, "POST", warm+"/shelve", `{"for":"8h"}`)
	w.want(204, "DELETE", warm, "")
	if got := w.want(201, "POST", alarmrules.Path, ruleOn("warm", "/3/0/9")).body; strings.Contains(got, "shelves") {
		t.Errorf("a new rule has the shelf of a removed one: %s", got)
	}
}
