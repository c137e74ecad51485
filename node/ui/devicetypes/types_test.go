package devicetypes

import (
	"encoding/json"
	"reflect"
	"testing"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// A mapping comes back from its form as it was, and a form without one changes nothing.
func TestFormOf(t *testing.T) {
	for _, text := range []string{
		`{}`, `{"event":{"type":"a","text":"b"},"ignoreEmptyValues":true}`,
		`{"measurement":{"type":"T","series":"T.v","unit":"C"},"alarm":{"severity":"MINOR","type":"a","status":"CLEARED","text":"b","when":{"type":"regex","rule":"matches","value":"a b"}},` +
			`"customActions":["device:updateModelNumber",{"decoder":"x"}],"autoObserve":true,"validation":[[{"type":"number","rule":"greater","value":"1"}],[{"type":"string","rule":"equals","value":""},{"type":"string","rule":"equalsNot","value":"x"}]]}`,
	} {
		var m api.ResourceMapping
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}
		again := formToMapping(mappingToForm(&m, suggestedFields(&objectview.DeviceType{Resources: []objectview.TypeResource{{ResourceJSON: devicetype.ResourceJSON{ID: 5701}}}}, &objectview.TypeResource{ResourceJSON: devicetype.ResourceJSON{ID: 5700}})))
		if got, err := json.Marshal(again); err != nil || string(got) != text {
			t.Errorf("\n got %s %v\nwant %s", got, err, text)
		}
	}
}

func TestTypesInWords(t *testing.T) {
	stored := func(object uint16, version, name, origin string) devicetype.StoredJSON {
		return devicetype.StoredJSON{DefinitionJSON: devicetype.DefinitionJSON{Object: object, Version: version, Name: name}, Origin: origin}
	}
	rows := objectview.TypeRows([]devicetype.SummaryJSON{
		{StoredJSON: stored(3, "1.0", "Device", "BUILT_IN"), ResourceCount: 23}, {StoredJSON: stored(3, "1.1", "Device", "BUILT_IN"), ResourceCount: 23},
		{StoredJSON: stored(3303, "1.0", "Temperature", "OWN"), ResourceCount: 4, MappedCount: 1}, {StoredJSON: stored(3303, "1.0", "Old", "BUILT_IN")},
	}, words.Clock{})
	if len(rows) != 2 || rows[0].Version != "1.1" || !reflect.DeepEqual(rows[0].Older, []web.Link{{Name: "1.0", Address: "/ui/types/3/1.0"}}) || rows[1].Used != "1 of 4" {
		t.Errorf("%+v", rows)
	}
	for got, want := range map[string]string{
		typeListHeadline(rows):                                  "2 device types, 1 with mappings",
		fieldErrorPrefix("alarm.when.value"):                    "Alarm condition: ",
		fieldErrorPrefix("measurement.series"):                  "Measurement, series: ",
		fieldErrorPrefix("validation[0][1].value"):              "Check before writing: ",
		uploadButtonLabel(1, 0):                                 "Create it",
		uploadButtonLabel(2, 1):                                 "Create 2, change 1",
		postOperationsCommand("read /3/0\n\nwrite /3/0/14 'a'"): `post-operations set 'read /3/0' 'write /3/0/14 '\''a'\'''`,
		describeRules([][]api.MappedRule{{{Type: "number", Rule: "greaterOrEqual", Value: "1"}, {Type: "number", Rule: "lower", Value: "9"}}, {{Type: "number", Rule: "equals", Value: "20"}}}): "at least 1 and less than 9, or equals 20",
	} {
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// A file goes to the browser and back as it was.
func TestPacked(t *testing.T) {
	if b, err := unpackFile(packFile([]byte("<LWM2M/>"))); err != nil || string(b) != "<LWM2M/>" {
		t.Errorf("%s, %v", b, err)
	}
	for _, s := range []string{"", "no", "H4sI"} {
		if b, err := unpackFile(s); err == nil {
			t.Errorf("%q is %q", s, b)
		}
	}
}
