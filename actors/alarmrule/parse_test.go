package alarmrule

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
)

const example = `{"name":"cold-room","filter":"group:Harbour","path":"/3303/*/5700","measure":"value","levels":[` +
	`{"severity":"WARNING","above":{"field":"limits.warm","default":8},"for":"2h"},{"severity":"CRITICAL","above":15,"below":-5,"times":3}],` +
	`"hysteresis":1,"clearAfter":"30m","observe":"pmax=600","text":"{value} is beyond {limit}"}`

func parseText(text string) (Definition, error) {
	members, err := platform.ParseFragments([]byte(text))
	if err != nil {
		return Definition{}, err
	}
	return Parse(members)
}

func TestExample(t *testing.T) {
	d, err := parseText(example)
	if text, _ := json.Marshal(d); err != nil || string(text) != example {
		t.Fatalf("%s: %v", text, err)
	}
	const want = "WARNING when Heat (/3303/*/5700) is above the device's limits.warm (default 8) for 2h; CRITICAL when it is above 15 or below -5 for 3 readings."
	if got := d.Sentence("Heat"); got != want {
		t.Error(got)
	}
	r := NewRule(d, time.UnixMilli(1))
	limits, _ := r.limitsFor(subject{})
	if got := fmt.Sprintf("%x %x", r.identity, limits.fingerprint(r.terms)); got != "2b63c153f58cbf2 bbe41e0b35422cf" {
		t.Errorf("the hashes are %s: with others, an upgrade would clear alarms and end runs", got)
	}
}

func TestFaultsNameTheirMember(t *testing.T) {
	base, _ := platform.ParseFragments([]byte(`{"name":"a","path":"/3/0/9","levels":[{"severity":"major","below":20}]}`))
	const area, level = `"measure":"distance","path":null,"area":`, `"levels":[{"severity":"MAJOR",`
	for change, want := range map[string]string{
		`"name":"a_1"`:                                       "name: must consist of",
		`"hysterese":1`:                                      `"hysterese"`,
		`"filter":"state:late"`:                              `filter: "state:late" cannot be used here`,
		`"filter":"region:north"`:                            "filter: ",
		`"filter":"grop:a"`:                                  `did you mean "group"`,
		`"path":"/3/0"`:                                      "path: ",
		`"path":"/3/0/*"`:                                    "path: ",
		`"path":"/3/*/7/*"`:                                  "path: ",
		`"per":"1h"`:                                         "per: ",
		`"counter":true`:                                     "counter: ",
		`"measure":"change","rollover":10`:                   "rollover: ",
		`"flood":5`:                                          "flood: ",
		`"observe":"pmx=5"`:                                  "observe: ",
		`"text":"{valeu}"`:                                   "text: ",
		`"clearAfter":30`:                                    "clearAfter: expected a duration with its unit",
		`"clearAfter":"31d"`:                                 "clearAfter: 31d is out of range: it must be between",
		`"measure":"silence"`:                                "levels[0]: a level of a silence rule",
		`"levels":[]`:                                        "levels: ",
		`"levels":[null]`:                                    "levels[0]: expected an object",
		level + `"below":"2,5"}]`:                            "levels[0].below: expected a number",
		level + `"below":{"default":1}}]`:                    "levels[0].below.field: ",
		level + `"above":2,"below":8}]`:                      `levels[0]: "above" must not be less than "below"`,
		level + `"above":2,"times":0}]`:                      "levels[0].times: ",
		area + `{"lat":54,"radius":5}`:                       "area.lng: ",
		area + `{"lat":54,"lng":10}`:                         "area.radius: ",
		level + `"above":8,"below":2}],"hysteresis":4`:       "would never clear",
		level + `"above":2},{"severity":"MAJOR","above":3}]`: "levels[1].severity: ",
		area + `{"polygon":[{"lat":0,"lng":0},{"lat":1,"lng":1},{"lat":0,"lng":1},{"lat":1,"lng":0}]}`: "no edges cross",
	} {
		members, _ := platform.ParseFragments([]byte("{" + change + "}"))
		if _, err := Parse(base.Merge(members)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", change, err, want)
		}
	}
}

// What Parse accepts is stored as JSON, and must come back the same by both ways.
func FuzzParse(f *testing.F) {
	f.Add(example)
	f.Add(`{"name":"a","measure":"silence","flood":0,"levels":[{"severity":"MINOR","times":3}]}`)
	f.Add(`{"name":"a","measure":"distance","area":{"lat":0,"lng":0,"radius":5},"observe":"no","levels":[{"severity":"MINOR","above":0}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseText(text)
		if err != nil {
			return
		}
		var decoded Definition
		stored, _ := json.Marshal(d)
		again, err := parseText(string(stored))
		if err = cmp.Or(err, json.Unmarshal(stored, &decoded)); err != nil || !reflect.DeepEqual(d, again) || !reflect.DeepEqual(d, decoded) {
			t.Errorf("%s: %v", stored, err)
		}
	})
}
