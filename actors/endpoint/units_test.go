package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
)

const celsiusSeries = `"measurement":{"type":"heat","series":"heat.T","unit":"C","unitFromDevice":true}`

// sendInUnit sends a value of /40000/0/1 with the given other fields or records, and restarts the node.
func (r *reporter) sendInUnit(value string) {
	r.message(`CON POST mid=# token=a2 path=dp ct=110 payload=[{"n":"/40000/0/1","v":%s}]`, value)
	r.command("restart", "")
}

func TestStatedUnitIsRemembered(t *testing.T) {
	const want = "C °F °F K K"
	r := newReporter(t, `{"1":{`+celsiusSeries+`}}`)
	for _, value := range []string{`20`, `70,"u":"degF"`, `71`, `290},{"n":"/40000/0/5701","vs":"K"`, `291`} {
		r.sendInUnit(value)
	}
	p := history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}
	shapes, _ := p.Shapes()
	var units []string
	for m := range p.Points(0, r.now.AddDate(0, 0, 1).UnixMilli(), false, nil) {
		units = append(units, shapes[m.Shape-1].Series[0].Unit)
	}
	if got := strings.Join(units, " "); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMappingLimitKeepsItsUnit(t *testing.T) {
	r := newReporter(t, `{"1":{`+celsiusSeries+`,`+hotAlarm+`}}`)
	for _, step := range [][2]string{
		{`70,"u":"degF"`, ""}, {`86`, ""}, {`87`, "hot/40000/0/1*1"}, {`300,"u":"K"`, ""},
		{`50,"u":"l"`, "c8y_LWM2MMappingFailed_/40000/0/1/40000/0/1*1"}, {`20,"u":"Cel"`, ""},
	} {
		r.sendInUnit(step[0])
		r.want("alarms", step[1])
	}
}

func TestRuleLimitKeepsItsUnit(t *testing.T) {
	const units = `},{"n":"/40000/0/5701","vs":`
	for _, c := range []struct {
		limit  string
		values []string
		want   string
	}{
		{`"above":40`, []string{`70,"u":"degF"`, `104`, `21,"u":"Cel"`, `50,"u":"l"`}, ""},
		{`"above":40`, []string{`70` + units + `"degF"`, `71`, `21` + units + `"Cel"`}, ""},
		{`"above":40`, []string{`70,"u":"degF"`, `113`}, " is 45 °C, above 40 °C."},
		{`"below":2`, []string{`70` + units + `"degF"`, `32`}, " is 0 °C, below 2 °C."},
	} {
		r := newReporter(t, `{"1":{`+celsiusSeries+`}}`)
		rule := parseRule(t, `"path":"/40000/0/1","observe":false,"levels":[{"severity":"MAJOR",`+c.limit+`}]`, r.now)
		rule.LabelOf = func(lwm2m.Path) alarmrule.Label { return alarmrule.Label{Unit: "Cel", UnitFromDevice: true} }
		rules := alarmrule.NewSet(rule)
		r.env.AlarmRules = func(time.Time, string) *alarmrule.Set { return rules }
		for _, value := range c.values {
			r.sendInUnit(value)
		}
		p := history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}
		for report := range p.Reports(0, r.now.AddDate(0, 0, 1).UnixMilli(), false) {
			t.Errorf("%v: the cleared alarm %+v", c.values, report)
		}
		open, _ := p.Alarms()
		if c.want == "" && len(open) > 0 || c.want != "" && (len(open) != 1 || !strings.HasSuffix(open[0].Text, c.want)) {
			t.Errorf("%v: %+v, want %q", c.values, open, c.want)
		}
	}
}
