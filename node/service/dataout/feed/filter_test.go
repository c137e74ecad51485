package feed

import (
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/node/api/access"
)

func TestFilterPasses(t *testing.T) {
	alarm := Message{
		Kind: changelog.Alarms, Action: changelog.Created, Device: 1<<64 - 1, Endpoint: "meter/7",
		Data: []byte(`{"severity":"MAJOR","count":3,"kind":"own","source":{"id":"5"},"\u0061t":1}`),
	}
	gap := Message{Type: TypeGap, Data: []byte(`{}`)}
	for text, want := range map[string]bool{
		"":                                   true,
		"severity eq 'MAJOR' and count gt 2": true,
		"severity eq 'MINOR'":                false,
		"source.id eq '5' and at eq 1":       true,
		"has(missing)":                       false,
		"endpoint eq 'meter/*'":              true,
		"endpoint eq 'valve*'":               false,
		"kind eq 'alarms' and action eq 'created'": true,
		"kind eq 'event*' or action eq 'updated'":  false,
		"deviceId eq '18446744073709551615'":       true,
		"deviceId eq 18446744073709551615":         true,
		"deviceId eq 18446744073709551614":         false,
		"deviceId ne '18446744073709551615'":       false,
	} {
		f, err := ParseFilter(text)
		if err != nil || f.Passes(&alarm) != want || !f.Passes(&gap) {
			t.Errorf("%s: the alarm passes %t, the gap %t: %v", text, f.Passes(&alarm), f.Passes(&gap), err)
		}
	}
	for _, text := range []string{
		"severity = 'MAJOR'", "$orderby=time", "bygroupid(1)",
		"kind eq 'alarm'", "kind eq 'own'", "action eq 'create'", "a eq 1 or not(b eq 2 and kind ne 'Alarms')", "action eq null", "kind eq 'x*'", "kind.a eq 'alarms'",
	} {
		if _, err := ParseFilter(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func TestEveryKindNeedsAPermission(t *testing.T) {
	for kind := changelog.Kinds(1); kind&changelog.AllKinds != 0; kind <<= 1 {
		if ReadPermissions(kind) == 0 {
			t.Errorf("anybody may read %s", kind)
		}
	}
	if got := ReadPermissions(changelog.Alarms | changelog.Operations); got != access.DataRead|access.OperationRead {
		t.Errorf("alarms and operations need %s", got)
	}
}

func TestFilterThatNothingCanPassIsRefused(t *testing.T) {
	const values, measurements, alarms = changelog.Values, changelog.Measurements, changelog.Alarms
	for _, c := range []struct {
		text    string
		no, yes changelog.Kinds
	}{
		{"kind eq 'events'", alarms, alarms | changelog.Events},
		{"not(kind eq 'alarms' or kind eq 'values')", alarms | values, changelog.Devices},
		{"action eq 'updated' and a gt 1", measurements | values | changelog.CheckIns, alarms},
		{"severity eq 'MAJOR' and severity eq 'MINOR'", alarms, 0},
		{"severity eq 'MAJOR' or severity eq 'MINOR'", values | changelog.Registrations, alarms},
		{"action eq 'deleted' and severity eq 'MAJOR'", alarms, 0},
		{"action eq 'deleted' and type eq 'door' and source.id eq 7", values, alarms},
		{"c8y_Temperature.T.value gt 30", values, measurements},
		{"has(c8y_Temperature)", values, measurements},
		{"sourceOfData eq 'send'", values, 0},
		{"sourceOfData eq 'SEND' and senMLMessage.v gt 1 and endpoint eq 'a*'", changelog.CheckIns, values},
		{"c8y_LwM2MRegistration.lifetime lt 60", changelog.CheckIns, changelog.Registrations},
	} {
		f, err := ParseFilter(c.text)
		if err != nil || f.CheckFor(c.no) == nil || c.yes != 0 && f.CheckFor(c.yes) != nil {
			t.Errorf("%s: %v; for %s: %v; for %s: %v", c.text, err, c.no, f.CheckFor(c.no), c.yes, f.CheckFor(c.yes))
		}
	}
	for text, mailed := range map[string]bool{"": true, "status eq 'CLEARED'": true, "status eq 'ACKNOWLEDGED'": false, "action eq 'deleted'": false} {
		if f, _ := ParseFilter(text); (f.CheckForMail() == nil) != mailed {
			t.Errorf("%q for mail: %v", text, f.CheckForMail())
		}
	}
}

func TestFilterWithAMistakenNameSaysWhatToType(t *testing.T) {
	const alarms, events, all = changelog.Alarms, changelog.Events, changelog.AllKinds
	for _, c := range []struct {
		text  string
		kinds changelog.Kinds
		want  string // "" if it is taken
	}{
		{"Severity eq 'MAJOR'", alarms, "Severity is probably a mistake: use severity instead. If you mean a custom field, add \"and has(Severity)\""},
		{"count gt 1 or not(source.ID eq 7)", all, "use source.id instead."},
		{"severty eq 'MAJOR'", alarms, "use severity instead."},
		{"device eq 'k-0'", alarms, "use deviceId instead."},
		{"severity ge 'MAJOR'", alarms, "alphabetically"},
		{"Endpoint eq 'a*'", changelog.Values, "use endpoint instead."},
		{"data.severity eq 'MAJOR'", all, "use severity instead."},
		{"data.heat.T.value gt 30", all, "use heat.T.value instead."},
		{"data.c8y_Position.lat gt 50", events, "use c8y_Position.lat instead."},
		{"subject eq '7'", events, "use deviceId instead."},
		{"source eq 7", events, "use deviceId instead."},
		{"type eq 'dormouse.alarm.*'", alarms, "use kind and action instead."},
		{"deviceId eq 'meter-1'", all, `use the field "endpoint"`},
		{"source.id ne 'meter-*'", alarms, `use the field "endpoint"`},
		{"deviceId eq 7 or deviceId eq '1*' or source.id eq '8' or source ne null", all, ""},
		{"Severity eq 'high' and data.level gt 3 and subject eq 'door' and data.value eq 1", events, ""},
		{"Severity eq 'high' and has(Severity)", alarms, ""},
		{"source.id eq 'erp-4'", changelog.Devices, ""},
		{"text eq 'it''s Severity eq 1' and type eq 'dormouse_SubscriptionGap*'", alarms, ""},
	} {
		f, err := ParseFilter(c.text)
		if err != nil {
			t.Fatal(err)
		}
		if err = f.CheckFor(c.kinds); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s for %s: %v, want %q", c.text, c.kinds, err, c.want)
		}
	}
}

func TestASeriesIsComparedByItsValue(t *testing.T) {
	m := Message{Kind: changelog.Measurements, Data: []byte(`{"type":"heat","heat":{"T":{"value":31,"unit":"C"},"0":{"value":2},"floor":3},"tags":["a"],"empty":{}}`)}
	for text, want := range map[string]bool{
		"heat.T gt 30": true, "heat.T gt 31": false, "heat.T ne 31": false, "heat.0 eq 2": true, "has(heat.1)": false, "has(cold)": false,
		"heat.T.value gt 30 and heat.T.unit eq 'C' and heat.0.value eq 2 and heat.floor eq 3": true, "type eq 'heat' and tags eq 'a' and has(empty)": true,
	} {
		if f, err := ParseFilter(text); err != nil || f.Passes(&m) != want {
			t.Errorf("%s: passes %t, %v", text, f.Passes(&m), err)
		}
	}
}
