package devicetype

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/rule"
)

func newRule(t testing.TB, kind lwm2m.Kind, type_, comparison, value string) *rule.Rule {
	t.Helper()
	r, err := rule.New(kind, type_, comparison, value)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// pump has a resource of each kind of use.
func pump() *model.Object {
	return &model.Object{
		ID: 40000, Version: lwm2m.V1_0, LwM2MVersion: lwm2m.V1_0, Name: "Pump", URN: "urn:oma:lwm2m:x:40000", Description: "Moves water", Multiple: true,
		Resources: []model.Resource{
			{ID: 0, Name: "Pressure", Operations: model.Read, Mandatory: true, Type: lwm2m.KindFloat, Range: "0..10", Units: "bar", Description: "at the outlet"},
			{ID: 1, Name: "Set Point", Operations: model.Read | model.Write, Type: lwm2m.KindInteger},
			{ID: 2, Name: "Reset", Operations: model.Execute},
			{ID: 3, Name: "Key", Operations: model.Write, Type: lwm2m.KindString, Multiple: true},
		},
	}
}

const full = `{"measurement":{"type":"c8y_Pressure","series":"c8y_Pressure.P","unit":"bar"},` +
	`"alarm":{"severity":"MAJOR","type":"pressure","status":"ACTIVE","text":"Too high","when":{"type":"number","rule":"greater","value":"8"}},` +
	`"event":{"type":"pressure","text":"Pressure came"},` +
	`"customActions":["device:updateSerialNumber",{"decoder":"pump-decoder"}],` +
	`"ignoreEmptyValues":true,"autoObserve":true,"validation":[[{"type":"number","rule":"lowerOrEqual","value":"10"}]]}`

func TestParseMapping(t *testing.T) {
	o := pump()
	want := Mapping{
		Measurement: &Measurement{"c8y_Pressure", "c8y_Pressure", "P", "bar"},
		Alarm:       &Alarm{"MAJOR", "pressure", "ACTIVE", "Too high", newRule(t, lwm2m.KindInteger, "number", "greater", "8")},
		Event:       &Event{"pressure", "Pressure came"},
		Actions:     []Action{{Name: UpdateSerialNumber}, {Decoder: "pump-decoder"}},
		IgnoreEmpty: true, AutoObserve: true,
		Validation: rule.Groups{{newRule(t, lwm2m.KindInteger, "number", "lowerOrEqual", "10")}},
	}
	for name, c := range map[string]struct {
		json string
		want Mapping
	}{
		"all members":             {full, want},
		"nothing":                 {`{}`, Mapping{}},
		"nulls":                   {`{"measurement":null,"alarm":null,"event":null,"customActions":null,"ignoreEmptyValues":null,"autoObserve":null,"validation":null}`, Mapping{}},
		"with a byte-order mark":  {"\xef\xbb\xbf" + full, want},
		"in UTF-16":               {"\xff\xfe" + strings.Join(strings.Split(full, ""), "\x00") + "\x00", want},
		"in big-endian UTF-16":    {"\xfe\xff\x00" + strings.Join(strings.Split(full, ""), "\x00"), want},
		"as people type":          {`{"alarm":{"severity":" major ","type":"pressure ","status":"active","text":"Too high","when":{"type":"Number","rule":"greater","value":8}}}`, Mapping{Alarm: want.Alarm}},
		"series without fragment": {`{"measurement":{"type":"c8y_Pressure","series":"P","unit":"bar"}}`, Mapping{Measurement: want.Measurement}},
	} {
		got, err := ParseMapping([]byte(c.json), o.Resource(1))
		if err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", name, err, got, c.want)
		}
	}
	if got := string(AppendMapping(nil, &want)); got != full {
		t.Errorf("written as %s", got)
	}
}

// All faults of a mapping come at once, each with its member.
func TestMappingFaults(t *testing.T) {
	o := pump()
	for _, c := range []struct {
		resource uint16
		json     string
		want     string // member: part of the text, …
	}{
		{1, `[]`, ": expected a JSON object"},
		{1, `{"alarm"`, ": malformed JSON"},
		{1, `{"alarm":{}}`, "alarm.severity: is required; alarm.type: is required; alarm.status: is required; alarm.text: is required"},
		{1, `{"alarm":{"severity":"BAD","type":"a","status":"OPEN","text":"b"},"event":{"text":5}}`,
			`alarm.severity: "BAD" is not valid: it must be one of CRITICAL, MAJOR; alarm.status: "OPEN" is not valid: it must be one of ACTIVE; event.type: is required; event.text: must be a string`},
		{1, `{"alarm":5}`, "alarm: expected a JSON object"},
		{1, `{"measurment":{"type":"a","series":"b"}}`, "measurment: the valid fields are measurement, alarm"},
		{1, `{"measurement":{"type":"a","series":"a.b.c"}}`, `measurement.series: "a.b.c" is not valid: it must consist of a fragment name and a series name`},
		{1, `{"measurement":{"type":"a","series":"a b.c"}}`, "measurement.series: must consist of a fragment name"},
		{1, `{"measurement":{"type":"a","series":"time.c"}}`, "measurement.series: a standard field of a measurement"},
		{1, `{"measurement":{"type":"a","series":".c","units":"K"}}`, "measurement.units: unknown field; measurement.series: must consist of a fragment name"},
		{1, `{"customActions":["device:updateEverything",5,{"decoder":""},{"decoder":"a"},{"decoder":"a"}]}`,
			"customActions[0]: is not a valid action: it must be one of device:updateManufacturer; customActions[1]: expected a JSON object; customActions[2].decoder: is required; customActions[4]: is listed twice"},
		{1, `{"customActions":{}}`, "customActions: must be an array"},
		{1, `{"ignoreEmptyValues":"perhaps","autoObserve":true}`, "ignoreEmptyValues: must be true or false; autoObserve: requires that the mapping has a measurement"},
		{1, `{"validation":[[],[{"type":"number","rule":"lower","value":"1.5"},{"rule":"matches"}],5]}`,
			"validation[0]: must contain at least one rule; validation[1][0].value: must be an integer; validation[1][1].type: is required; validation[1][1].value: is required; validation[2]: must be an array"},
		{0, `{"validation":[[{"type":"number","rule":"lower","value":1}]]}`, `validation: resource 0 "Pressure" is not writable`},
		{2, `{"event":{"type":"a","text":"b"}}`, `: resource 2 "Reset" can only be executed`},
		{1, `{"attributes":"pmin=5"}`, "attributes: only be set together with autoObserve"},
		{1, `{"attributes":"st=0,5"}`, "attributes: a decimal number"},
		{1, `{"attributes":"lt=9&gt=1"}`, "attributes: lt must be less than gt"},
		{1, `{"event":{"type":"a","text":"b"},"autoObserve":true,"attributes":"pmn=5 pmax"}`, `attributes: "pmn" is not a supported attribute; attributes: pmax must have a value`},
		{3, `{"event":{"type":"a","text":"b"},"autoObserve":true}`, `autoObserve: resource 3 "Key" is write-only`},
		{1, `{"event":{"type":"a","text":"` + strings.Repeat("x", MaxText+1) + `"}}`, "event.text: the limit is 1000"},
		{1, `{"validation":[[` + strings.Repeat(`{"type":"string","rule":"equals","value":"`+strings.Repeat("x", 999)+`"},`, 19) + `{"type":"string","rule":"equals","value":"x"}]]}`, ": larger than 16384 bytes"},
		{1, `{"event":{"type":"a\u0000","text":"b"}}`, "event.type: control character"},
	} {
		_, err := ParseMapping([]byte(c.json), o.Resource(c.resource))
		var faults Faults
		if !errors.As(err, &faults) {
			t.Errorf("%.80s: %v", c.json, err)
			continue
		}
		wanted := strings.Split(c.want, "; ")
		if len(faults) != len(wanted) {
			t.Errorf("%.80s: %v, want %d faults", c.json, faults, len(wanted))
		}
		for _, w := range wanted {
			member, text, _ := strings.Cut(w, ": ")
			found := false
			for _, f := range faults {
				found = found || f.Member == member && strings.Contains(f.Text, text)
			}
			if !found {
				t.Errorf("%.80s: %v has no %q", c.json, faults, w)
			}
		}
	}
}

func TestParseMappings(t *testing.T) {
	o := pump()
	got, err := ParseMappings([]byte(`{"1":{},"0":{"event":{"type":"a","text":"b"}}}`), o)
	want := Mappings{{0, Mapping{Event: &Event{"a", "b"}}}, {1, Mapping{}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, err)
	}
	_, err = ParseMappings([]byte(`{"x":{},"01":{},"9":{},"1":{"event":{"type":"a"}}}`), o)
	const says = `x: is not a valid resource ID; 01: is not a valid resource ID; 9: object 40000 "Pump" version 1.0 does not define this resource; 1.event.text: is required`
	if err == nil || err.Error() != says {
		t.Errorf("%v", err)
	}
}

func TestMappings(t *testing.T) {
	a, b := Mapping{Event: &Event{"a", "a"}}, Mapping{Event: &Event{"b", "b"}}
	var none Mappings
	one := none.Set(5, a)
	two := one.Set(2, b)
	changed := two.Set(5, b)
	if len(none) != 0 || len(one) != 1 || two[0].Resource != 2 || two.Get(5).Event.Type != "a" || changed.Get(5).Event.Type != "b" || two.Get(3) != nil {
		t.Errorf("%v %v %v %v", none, one, two, changed)
	}
}

func FuzzParseMapping(f *testing.F) {
	f.Add([]byte(full))
	f.Add([]byte(`{"measurement":{"type":"a","series":"b"},"validation":[[{"type":"regex","rule":"matches","value":"a.*"}]]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := ParseMapping(b, nil)
		if err != nil {
			return
		}
		text := AppendMapping(nil, &m)
		again, err := ParseMapping(text, nil)
		if err != nil || string(AppendMapping(nil, &again)) != string(text) {
			t.Fatalf("%s: written as %s, which reads as %+v, %v", b, text, again, err)
		}
	})
}

func TestObserveAloneIsKeptWithoutAutoObserve(t *testing.T) {
	m, err := ParseMapping([]byte(`{"measurement":{"type":"t","series":"a.b"},"observeAlone":true}`), nil)
	if shown := string(AppendMapping(nil, &m)); err != nil || !strings.Contains(shown, `"observeAlone":true`) {
		t.Errorf("the mapping is shown as %s: %v", shown, err)
	}
	if !needsInstance(Resource{Mapping: &m}) {
		t.Error("observeAlone has an effect without autoObserve")
	}
}
