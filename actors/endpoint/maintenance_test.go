package endpoint

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"dormouse/actors/decoding"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
)

func TestAlarmOfAMappingOutlastsMaintenance(t *testing.T) {
	const mappings = `{"1":{"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"{value}","when":{"type":"number","rule":"greater","value":30}}},` +
		`"2":{"alarm":{"severity":"MAJOR","type":"opened","status":"ACTIVE","text":"Opened"}}}`
	for _, c := range []struct {
		steps, want string
	}{
		{"31", "hot 31"},
		{"31; restart; 35; restart", "hot 35"},
		{"31; restart; 20", ""},
		{"31 /40000/1/1=32; 20", "hot 32"}, // the other instance is still too hot
		{"/40000/1/1=32; register </40000/0>", ""},
		{"/40000/0/2=1", ""}, // a single occurrence
		{"31; limit 40", ""},
		{"31 /40000/1/1=45; limit 40", "hot 45"},
		{"31; unmap", ""},
	} {
		r := &ruled{reporter: newReporter(t, mappings)}
		open := func() string {
			var texts []string
			alarms, _ := (&history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}).Alarms()
			for _, a := range alarms {
				texts = append(texts, a.Type+" "+a.Text)
			}
			return strings.Join(texts, ", ")
		}
		r.setFragments(`{"c8y_RequiredAvailability":{"responseInterval":-1}}`)
		for step := range strings.SplitSeq(c.steps, "; ") {
			switch step {
			case "limit 40":
				r.define(strings.Replace(mappings, "30", "40", 1))
			case "unmap":
				r.define(`{}`)
			default:
				r.play(step)
			}
		}
		if got := open(); got != "" {
			t.Errorf("%s: %s during the maintenance", c.steps, got)
		}
		r.setFragments(`{"c8y_RequiredAvailability":{"responseInterval":60}}`)
		if got := open(); got != c.want {
			t.Errorf("%s: the alarms are %q, want %q", c.steps, got, c.want)
		}
		if r.play("20 /40000/1/1=20"); strings.Contains(open(), "hot") || len(r.e.reg().learn().heldAlarms) > 0 {
			t.Errorf("%s: good values leave %s", c.steps, open())
		}
	}
}

func TestAlarmsOfDecodersOutlastMaintenance(t *testing.T) {
	const (
		leak    = `http {"alarms":[{"type":"leak","text":"Leak","severity":"CRITICAL","valve":7}]}`
		begin   = `{"c8y_RequiredAvailability":{"responseInterval":-1}}`
		end     = `{"c8y_RequiredAvailability":{"responseInterval":60}}`
		failure = decodingFailed + "/40000/0/1 MAJOR ACTIVE "
	)
	output, err := decoder.ParseOutput([]byte(`{"fields":{"n":{` + hotAlarm + `}}}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		steps, want string
	}{
		{leak + "; http {}", `leak CRITICAL ACTIVE {"valve":7}`},
		{leak + `; http {"alarms":[{"type":"leak","text":"Dry","severity":"CRITICAL","status":"CLEARED"}]}`, ""},
		{leak + `; http {"alarmTypesToUpdate":{"CLEARED":["leak"]}}`, ""},
		{leak + `; http {"alarmTypesToUpdate":{"ACKNOWLEDGED":["leak"]}}`, `leak CRITICAL ACKNOWLEDGED {"valve":7}`},
		{`http {"success":false}`, failure},
		{`http {"success":false}; http {}`, ""},
		{"script 31", "hot MAJOR ACTIVE "},
		{"script 31; script 20", ""},
		{"script fails", failure},
		{"script fails; script 20", ""},
		{"script fails; sibling 20", failure}, // a payload of the same message
	} {
		r := &ruled{reporter: newReporter(t, `{"1":{"customActions":[{"decoder":"d"}]}}`)}
		r.env.DecodesInside = func(_, _ string) bool { return !strings.HasPrefix(c.steps, "http") }
		open := func() (all string) {
			alarms, _ := (&history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}).Alarms()
			for _, a := range alarms {
				var other struct {
					Valve int `json:"valve"`
				}
				if all += fmt.Sprint(a.Type, " ", a.Severity, " ", a.Status, " "); json.Unmarshal(a.Other, &other) == nil && other.Valve != 0 {
					all += string(a.Other)
				}
			}
			return all
		}
		mustSucceed := func(err error) {
			if err != nil {
				t.Fatal(c.steps, err)
			}
		}
		r.setFragments(begin)
		for step := range strings.SplitSeq(c.steps, "; ") {
			kind, result, _ := strings.Cut(step, " ")
			if !strings.Contains(c.steps, "sibling") {
				r.send("/40000/0/1=1")
			} else if kind != "sibling" {
				r.send("/40000/0/1=1@-2 /40000/0/1=2@-1")
			}
			var at decoding.Place
			r.jobs(func(p decoding.Place, _ decoding.Job) bool { at = p; return p.Dead })
			switch {
			case kind == "http":
				answer, err := decoder.ParseAnswer([]byte(result), r.e.id.Object(), r.now)
				mustSucceed(err)
				r.handle(&Decoded{At: at, Answer: &answer, Reply: mustSucceed})
			case result == "fails":
				r.handle(&DecodedInside{At: at, Failure: "no", Reply: mustSucceed})
			default:
				payload := decoder.Payload{ID: at.ID, Decoder: "d", Path: lwm2m.NewPath(40000, 0, 1), At: at.Due}
				fields, _, err := output.Script(payload, []byte(`{"data":{"n":`+result+`}}`))
				mustSucceed(err)
				r.handle(&DecodedInside{At: at, Result: fields, Reply: mustSucceed})
			}
			r.play("restart")
		}
		if got := open(); got != "" {
			t.Errorf("%s: %s during the maintenance", c.steps, got)
		}
		if r.setFragments(end); open() != c.want {
			t.Errorf("%s: the alarms are %q, want %q", c.steps, open(), c.want)
		}
	}
}
