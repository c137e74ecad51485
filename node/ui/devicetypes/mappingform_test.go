package devicetypes

import (
	"encoding/json"
	"net/url"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/rule"
	"dormouse/node/api"
	"dormouse/node/ui/parts/objectview"
)

// What is typed becomes the mapping that the API takes, and a switch that is off hides its fields.
func TestMappingOfForm(t *testing.T) {
	for typed, want := range map[string]string{
		"":                        `{}`,
		"m.type=c8y_T&m.series=T": `{}`,
		"measurement=on&m.type=t&m.series=T{instance}&m.deviceUnit=on":                                                                                                        `{"measurement":{"type":"t","series":"T{instance}","unitFromDevice":true}}`,
		"measurement=on&m.type=+c8y_T+&m.series=T&m.unit=":                                                                                                                    `{"measurement":{"type":"c8y_T","series":"T"}}`,
		"alarm=on&a.severity=MAJOR&a.type=hot&a.status=ACTIVE&a.text=Hot&a.rule=&a.value=5":                                                                                   `{"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"Hot"}}`,
		"alarm=on&a.severity=MAJOR&a.type=hot&a.status=ACTIVE&a.text=Hot&a.rule=number+greater&a.value=5":                                                                     `{"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE","text":"Hot","when":{"type":"number","rule":"greater","value":"5"}}}`,
		"event=on&e.type=door&e.text=Used&observe=on&ignore=on":                                                                                                               `{"event":{"type":"door","text":"Used"},"ignoreEmptyValues":true,"autoObserve":true}`,
		"actions=on&action=device:updateSerialNumber&decoding=on&decoder=&decoder=meter":                                                                                      `{"customActions":["device:updateSerialNumber",{"decoder":"meter"}]}`,
		"validation=on&v.group=0&v.rule=number+greater&v.value=1&v.group=0&v.rule=&v.value=7&v.group=0&v.rule=number+lower&v.value=9&v.group=1&v.rule=string+equals&v.value=": `{"validation":[[{"type":"number","rule":"greater","value":"1"},{"type":"number","rule":"lower","value":"9"}],[{"type":"string","rule":"equals","value":""}]]}`,
		"validation=on&v.group=0&v.rule=&v.value=":                                                                                                                            `{}`,
	} {
		f, err := url.ParseQuery(typed)
		if err != nil {
			t.Fatal(err)
		}
		got, err := json.Marshal(formToMapping(f))
		if err != nil || string(got) != want {
			t.Errorf("%s:\n got %s %v\nwant %s", typed, got, err, want)
		}
	}
}

// Every rule that suits a resource has a word.
func TestRuleWords(t *testing.T) {
	for kind := lwm2m.KindNone; kind <= lwm2m.KindCorelnk; kind++ {
		for _, l := range ruleLists(rule.Choices(kind), "") {
			if l.Name == "" {
				t.Errorf("%s: a list without a name", kind)
			}
			for _, c := range l.Choices {
				if c.Name == "" {
					t.Errorf("%s has no word", c.Value)
				}
			}
		}
	}
	boxes := ruleGroups([][]api.MappedRule{{{Type: "number", Rule: "greater", Value: "1"}}}, rule.Choices(lwm2m.KindFloat), 1)
	if len(boxes) != 2 || len(boxes[0]) != 1 || boxes[1][0].Value != "" {
		t.Errorf("%+v", boxes)
	}
}

func TestSuggestedFields(t *testing.T) {
	thermometer := &objectview.DeviceType{StoredJSON: devicetype.StoredJSON{DefinitionJSON: devicetype.DefinitionJSON{Name: "Temperature", Multiple: true}},
		Resources: []objectview.TypeResource{{ResourceJSON: devicetype.ResourceJSON{ID: 5700, Name: "Sensor Value", Units: `Defined by "Units" resource.`}}, {ResourceJSON: devicetype.ResourceJSON{ID: 5701}}}}
	value := &thermometer.Resources[0]
	f := suggestedFields(thermometer, value)
	if f.Get("m.unit") != "" || !f.Has("m.deviceUnit") || f.Get("a.text") != "Temperature {instance} is {value} (limit: {limit})" {
		t.Errorf("%v", f)
	}
	if text := describeResourceType(value) + objectview.FormatUnit(value.Units); text != "" {
		t.Errorf("the unit is shown as %q", text)
	}
}
