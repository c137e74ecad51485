package alarms

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"dormouse/actors/alarmrule"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

func parseTestRule(text string) (string, error) {
	members, malformed := platform.ParseFragments([]byte(text))
	d, err := alarmrule.Parse(members)
	return words.EncodeJSON(d), cmp.Or(malformed, err)
}

func fieldsOfRuleForm(p ruleFormPage) (fields []web.Input) {
	p.addFields(true)
	for _, part := range p.Parts {
		for _, row := range part.Rows {
			fields = append(fields, row.Fields...)
		}
	}
	return fields
}

// The fields that the form shows for a rule give that rule again.
func TestRuleFormKeepsEveryMember(t *testing.T) {
	for _, members := range []string{
		`"filter":"group:\"A b\"","path":"/3303/*/5700","hysteresis":1e-7,"clearAfter":"1.5s","hold":true,"observe":"pmax=60","text":"\n <b>{value}\n","levels":[
			{"severity":"MINOR","above":{"field":"limits.default","default":0},"for":"30d"},{"severity":"CRITICAL","above":1e21,"below":-0.30000000000000004,"times":100000},
			{"severity":"WARNING","below":{"field":"8"}},{"severity":"MAJOR","below":0,"times":1}]`,
		`"measure":"value","path":"/31000/0/0","field":"log[].litres","levels":[{"severity":"MAJOR","above":{"field":"most"}}]`,
		`"measure":"change","per":"1h","path":"/31000/0/0","field":"log[].litres","levels":[{"severity":"MAJOR","above":0}]`,
		`"measure":"silence","path":"/31000/0/0","field":"log[].litres","levels":[{"severity":"MAJOR","for":"1h"}]`,
		`"measure":"change","path":"/3/0/7/*","per":"90m","observe":false,"text":"null","levels":[{"severity":"MAJOR","above":0}]`,
		`"measure":"distance","area":{"lat":0,"lng":-10.123456789,"radius":0.5},"hold":true,"levels":[{"severity":"MAJOR","above":0}]`,
		`"measure":"distance","area":{"polygon":[{"lat":0,"lng":1e-9},{"lat":1,"lng":1},{"lat":-1.5,"lng":1}]},"observe":"pmin=5","levels":[{"severity":"MAJOR","below":0}]`,
		`"measure":"silence","flood":0,"observe":false,"levels":[{"severity":"MAJOR","for":"1h","times":3}]`,
		`"measure":"silence","flood":5000000,"path":"/3/0/9","observe":"pmax=60","text":"x","filter":"a","levels":[{"severity":"MAJOR","times":3}]`,
	} {
		want, err := parseTestRule(`{"name":"r",` + members + `}`)
		if err != nil {
			t.Fatal(members, err)
		}
		typed := ruleToForm(want)
		posted := url.Values{"measure": typed["measure"]}
		for _, f := range fieldsOfRuleForm(ruleFormPage{typed: typed}) {
			posted.Set(f.Name, strings.ReplaceAll(f.Value, "\n", "\r\n"))
		}
		body, unread := formToRule(posted)
		if got, err := parseTestRule(words.EncodeJSON(body)); got != want || unread != nil || err != nil {
			t.Errorf("got  %s (%v, %v)\nwant %s", got, unread, err, want)
		}
	}
}

func TestRuleFormMarksWhatIsWrong(t *testing.T) {
	const battery, area = 0, 4
	for _, c := range []struct {
		preset       int
		typed, field string
	}{
		{0, "", ""}, {1, "", ""}, {2, "", ""}, {3, "", ""}, {area, "", "area.lat"},
		{battery, "levels[0].below=−.5", ""},
		{battery, "levels[0].below=2,5", "levels[0].below"},
		{battery, "levels[0].below=20 V", "levels[0].below"},
		{battery, "levels[0].below=1_0", "levels[0].below"},
		{battery, "hysteresis=NaN", "hysteresis"},
		{battery, "hysteresis=1e999", "hysteresis"},
		{battery, "levels[0].times=2.5", "levels[0].times"},
		{battery, "levels[0].for=1,5h", "levels[0].for"},
		{battery, "levels[0].below=&levels[1].for=2", "levels[0].for"},
		{battery, "levels[0].below=&levels[1].below=", "levels[0].above"},
		{battery, "levels[1].below.field=a b", "levels[1].below.field"},
		{battery, "observed=&observe=pmax%3D5", "observe"},
		{battery, "filter=state:late", "filter"},
		{area, "area.polygon=54,3 10,1", "area.polygon"},
		{area, "area.polygon=0,0%0A1,1%0A91,0", "area.polygon"},
		{area, "area.polygon=0,0%0A1,1%0A1,0&area.radius=5", "area.polygon"},
	} {
		p := ruleFormPage{typed: rulePresets[c.preset].form()}
		changes, _ := url.ParseQuery(c.typed)
		maps.Copy(p.typed, changes)
		body, err := formToRule(p.typed)
		if err == nil {
			if _, err = parseTestRule(words.EncodeJSON(body)); err != nil {
				err = api.Refuse(api.ErrUnprocessable, "%v", err)
			}
		}
		var names []string
		owners := map[string]string{}
		for _, f := range fieldsOfRuleForm(p) {
			for _, name := range append(strings.Fields(f.Field), f.Name) {
				names = append(names, name)
				owners[name] = cmp.Or(owners[name], f.Name)
			}
		}
		marked := ""
		if err != nil {
			marked = owners[web.MatchField(names, web.FirstFieldError(web.AsError(err)).Field)]
		}
		if marked != c.field || (err == nil) != (marked == "") {
			t.Errorf("%q marks %q for %v, want %q", c.typed, marked, err, c.field)
		}
	}
}

func TestLimitsOfMapping(t *testing.T) {
	for when, want := range map[string]string{
		"Float number greater 8.5": "8.5..true", "Float number lowerOrEqual 8": ".8.false", "Integer number lowerOrEqual 8": ".9.true",
		"Integer number greaterOrEqual 0": "-1..true", "Integer number equalsNot 0": "0.0.true", "Integer number equals 1": "..false",
		"Boolean string equals true": "0..true", "Boolean number equalsNot 1": ".1.true", "String string greater 5": "..false",
	} {
		f := strings.Fields(when)
		above, below, exact := limitsOfMapping(&api.MappedRule{Type: f[1], Rule: f[2], Value: f[3]}, f[0])
		if got := fmt.Sprint(above, ".", below, ".", exact); got != want {
			t.Errorf("%s: %s, want %s", when, got, want)
		}
	}
}

func TestOpenAlarmsOfARule(t *testing.T) {
	var groups []api.AlarmGroup
	for _, rest := range []string{"cold_1", "cold_0", "cold_0", "cold-room"} {
		groups = append(groups, api.AlarmGroup{Type: alarmrule.TypePrefix + rest, Count: 1})
	}
	want := []web.Link{{Name: "2 open alarms of instance 0", Address: "/ui/alarms?type=dormouse_Rule_cold_0"}, {Name: "1 open alarm of instance 1", Address: "/ui/alarms?type=dormouse_Rule_cold_1"}}
	if got := openAlarmLinks("cold", groups); !slices.Equal(got, want) {
		t.Error(got)
	}
}

func TestListOfRules(t *testing.T) {
	const answer = `{"total":7,"alarmRules":[{"name":"quiet","status":{"devices":38,"blind":34,"open":7,"counting":1,"flooded":["<b>"],"warnings":["No such group."]}}]}`
	s := webtest.NewSite(web.Options{
		API: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }),
	})
	v := &web.Visit{Request: httptest.NewRequest("GET", alarmRulesAddress, nil), Site: s, User: &access.Principal{Permissions: web.DataPermissions}}
	shown, err := showAlarmRules(v)
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	s.Render(w, v, shown)
	for _, text := range []string{"Cannot evaluate 34 of 38 devices so far", "7 open alarms", "dormouse_Flood_quiet", "in cell &lt;b&gt;", "No such group."} {
		if page := w.Body.String(); !strings.Contains(page, text) || strings.Contains(page, `class="btn`) {
			t.Errorf("a reader's page lacks %q, or has a button:\n%s", text, page)
		}
	}
}
