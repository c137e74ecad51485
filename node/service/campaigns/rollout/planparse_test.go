package rollout

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

const fullPlanBody = `{"name":"Meter 4.2.1","note":"<b>","firmware":{"name":"meter","version":"4.2.1"},
 "targets":{"filter":"group:North fw:<4.2.1","dynamic":true},"requires":"hw:A,B -battery:<30",
 "canary":{"devices":50,"gate":"manual"},"waves":[{"filter":"group:Kiel","gate":"manual"},{"percent":50},{"percent":100}],
 "soak":"24h","stop":{"percent":5,"least":3},"retries":2,"start":"2026-12-01T22:00+01:00","end":"2027-01-01",
 "watch":"1h","silentAfter":"30m","failAfter":"24h","retryAfter":["1h","12h"],
 "limits":{"startsPerMinute":60,"running":500,"perCell":5,"bytesPerSecond":2000000,"unheard":50},
 "window":{"from":"01:00","to":"04:00","zone":"Europe/Berlin","covers":"install"}}`

// bodyWith is the least plan, with further members. null removes one.
func bodyWith(t testing.TB, members string) []byte {
	t.Helper()
	least, _ := platform.ParseFragments([]byte(`{"firmware":{"name":"meter","version":"2"},"targets":{"filter":"*"}}`))
	more, err := platform.ParseFragments([]byte("{" + members + "}"))
	if err != nil {
		t.Fatal(err)
	}
	return least.Merge(more).Append(nil)
}

func parsedWith(t testing.TB, members string) Plan {
	t.Helper()
	p, err := ParsePlan(bodyWith(t, members))
	if err != nil {
		t.Fatalf("%s: %v", members, err)
	}
	return p
}

func jsonText(t testing.TB, v any) string {
	t.Helper()
	raw, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func commandMember(text string) string {
	return `"firmware":null,"operationPrototype":{"c8y_Command":{"text":"` + text + `"}}`
}

func TestPlanDefaults(t *testing.T) {
	const want = `{"name":"Firmware meter 2","firmware":{"name":"meter","version":"2"},"targets":{"filter":"*","dynamic":false},` +
		`"canary":{"gate":"manual"},"waves":[{"percent":10},{"percent":50},{"percent":100}],"soak":"24h","watch":"1h","silentAfter":"30m",` +
		`"failAfter":"24h","retries":2,"retryAfter":["1h","12h"],"stop":{"percent":5,"least":3,"early":true},` +
		`"limits":{"startsPerMinute":60,"running":500,"perCell":5,"bytesPerSecond":0,"unheard":50}}`
	if got := jsonText(t, parsedWith(t, "")); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestPlanAsPeopleTypeIt(t *testing.T) {
	for members, want := range map[string]string{
		`"soak":"7d"`:     `"soak":"7d"`,
		`"soak":"1d12h"`:  `"soak":"36h"`,
		`"soak":" 90s "`:  `"soak":"1m30s"`,
		`"soak":"1.5h"`:   `"soak":"1h30m"`,
		`"soak":0`:        `"soak":"0s"`,
		`"watch":"250ms"`: `"watch":"250ms"`,
		`"waves":[{"percent":"0.5%"},{"percent":"50 %"}]`:        `"waves":[{"percent":0.5},{"percent":50},{"percent":100}]`,
		`"targets":{"groupId":7,"dynamic":"Yes"}`:                `{"groupId":"7","dynamic":true,"every":"10m"}`,
		`"targets":{"groupId":7,"dynamic":"no"}`:                 `{"groupId":"7","dynamic":false}`,
		`"waves":[]`:                                             `"waves":[{"percent":100}]`,
		`"waves":[{"percent":0.5},{"filter":"hw:A"}]`:            `"waves":[{"percent":0.5},{"filter":"hw:A"},{"percent":100}]`,
		`"canary":{"devices":0}`:                                 `"canary":{"devices":0,"gate":"manual"}`,
		`"limits":{"startsPerMinute":1000000,"perCell":0}`:       `"startsPerMinute":1000000,"running":500,"perCell":0`,
		`"targets":{"groupId":7,"dynamic":true}`:                 `{"groupId":"7","dynamic":true,"every":"10m"}`,
		`"targets":{"deviceIds":[18446744073709551615,"2"]}`:     `"deviceIds":["18446744073709551615","2"]`,
		`"targets":{"failedParentId":"4"}`:                       `"failedParentId":4`,
		`"targets":{"filter":"urn:imei:35 00:1a:2b \"a:b\""}`:    `urn:imei:35`,
		`"window":{"from":"22:00","to":"24:00"}`:                 `"zone":"UTC","covers":"install"`,
		`"end":"2027-01-01T01:00+01:00"`:                         `"end":"2027-01-01T00:00:00Z"`,
		`"firmware":null,"profile":{"name":"b","keep":true}`:     `"name":"Profile b","profile":{"name":"b","keep":true}`,
		`"firmware":null,"profile":{"name":"b","keep":"report"}`: `"keep":"report"`,
		commandMember("write /0/1/5 00ff"):                       `"name":"Command"`,
	} {
		if got := jsonText(t, parsedWith(t, members)); !strings.Contains(got, want) {
			t.Errorf("%s gives %s, without %s", members, got, want)
		}
	}
}

func TestPlanRefusals(t *testing.T) {
	for members, want := range map[string]string{
		`"sock":"1h"`:                                            `Unknown field "sock"; did you mean "soak"?`,
		`"limits":{"percell":1}`:                                 `did you mean "limits.perCell"?`,
		`"colour":1`:                                             `The valid fields are name, note, firmware`,
		`"endTime":"2027-01-01"`:                                 `Unknown field "endTime"`,
		`"state":"RUNNING"`:                                      `Unknown field "state"`,
		`"software":[]`:                                          `software: is not supported as a plan field; specify the update in an operationPrototype`,
		`"components":[]`:                                        `components: is not supported as a plan field; specify the update in an operationPrototype`,
		`"name":"a\nb"`:                                          `name: must be a single line`,
		`"name":7`:                                               `name: expected a string, found 7`,
		`"firmware":null`:                                        `exactly one of the fields "firmware"`,
		`"profile":{"name":"b"}`:                                 `exactly one of the fields "firmware"`,
		`"firmware":"meter"`:                                     `firmware: expected an object`,
		`"firmware":{"name":"m"}`:                                `firmware.version: is required`,
		`"firmware":{"version":4.2}`:                             `firmware.version: expected a string`,
		`"firmware":{"version":"1","url":"x"}`:                   `firmware: expected a url such as`,
		`"firmware":null,"profile":{"keep":1}`:                   `profile.keep: must be true, false or "report"`,
		commandMember("raed /3"):                                 `operationPrototype: `,
		commandMember(`read /3\nfwupdate m;2;`):                  `fwupdate and swupdate cannot be combined with other commands`,
		commandMember(strings.Repeat("x", 1<<14)):                `operationPrototype: must not be larger than 16384 bytes`,
		`"targets":null`:                                         `targets: must specify the devices`,
		`"targets":{"filter":" "}`:                               `targets: must specify the devices`,
		`"targets":{"filter":"*","groupId":1}`:                   `targets: must specify the devices`,
		`"targets":{"deviceIds":[1,null]}`:                       `targets.deviceIds: null is not a valid ID`,
		`"targets":{"deviceIds":[1],"dynamic":true}`:             `targets.dynamic: requires a filter`,
		`"targets":{"filter":"*","every":"1m"}`:                  `targets.every: is allowed only together with`,
		`"targets":{"filter":"*","dynamic":true,"every":"10ms"}`: `targets.every: must be at least 1s`,
		`"targets":{"filter":"firmware:1"}`:                      `targets.filter: "firmware" is not a known filter key; did you mean "fw"?`,
		`"requires":"-pressure<30"`:                              `requires: "-pressure<30" is not a valid condition`,
		`"requires":"-region:north"`:                             `requires: "-region:north" is not a valid condition`,
		`"requires":"hw:A or hw:B"`:                              `requires: "or" is not a valid condition`,
		`"requires":"sort:name"`:                                 `requires: The search filter must contain at least one condition`,
		`"canary":{"devices":1001}`:                              `canary.devices: must be from 0 to 1000`,
		`"canary":{"devices":1.5}`:                               `canary.devices: expected a whole number`,
		`"canary":{"gate":"automatic"}`:                          `canary.gate: must be "manual" or "auto"`,
		`"waves":[10,50]`:                                        `waves[0]: expected an object, found 10. The object's fields are `,
		`"waves":[null]`:                                         `waves[0]: expected an object`,
		`"waves":[{}]`:                                           `waves[0]: must have either`,
		`"waves":[{"percent":5,"filter":"a"}]`:                   `waves[0]: must have either`,
		`"waves":[{"percent":50},{"percent":50}]`:                `waves[1].percent: 50 must be greater than`,
		`"waves":[{"percent":101}]`:                              `waves[0].percent: must be greater than 0`,
		`"waves":[{"percent":100},{"filter":"a"}]`:               `waves[1]: must not follow the wave of 100 percent`,
		`"waves":[` + strings.Repeat(`{"filter":"a"},`, MaxWaves) + `{"percent":1}]`: `waves: must not have more than 20`,
		`"soak":3600`:                             `soak: expected a duration with its unit`,
		`"soak":"60"`:                             `soak: "60" is not a valid duration: the number 60 needs a unit`,
		`"soak":"-1h"`:                            `soak: "-1h" is not a valid duration: it must not be negative`,
		`"soak":"1,5d"`:                           `soak: "1,5d" is not a valid duration: a comma is ambiguous`,
		`"soak":"366d"`:                           `soak: "366d" is longer than 365d`,
		`"silentAfter":"0s"`:                      `silentAfter: `,
		`"failAfter":"1m"`:                        `failAfter: 1m must not be shorter than silentAfter, which is 30m`,
		`"retryAfter":[]`:                         `retryAfter: must have at least one duration`,
		`"retryAfter":"1h"`:                       `retryAfter: expected a list`,
		`"retryAfter":[null]`:                     `retryAfter: expected a duration`,
		`"retries":-1`:                            `retries: must be from 0 to 10`,
		`"stop":{"least":0}`:                      `stop.least: must be from 1 to`,
		`"stop":{"percent":"x%"}`:                 `stop.percent: expected a number`,
		`"limits":{"startsPerMinute":0}`:          `limits.startsPerMinute: must be from 1 to 1000000`,
		`"end":"7d"`:                              `end: "7d" is not a valid time (at byte`,
		`"start":"2027-01-02","end":"2027-01-01"`: `end: must be later than the start time`,
		`"window":{"from":"1am","to":"04:00"}`:    `window.from: must be a time of day`,
		`"window":{"from":"01:00"}`:               `window.to: must be a time of day`,
		`"window":{"from":"1:00","to":"01:00"}`:   `window: must start and end at different times`,
		`"window":{"from":"01:00","to":"04:00","zone":"Local"}`: `window.zone: must be a time zone`,
		`"window":{"from":"01:00","to":"04:00","covers":"x"}`:   `window.covers: must be "install" or "all"`,
	} {
		_, err := ParsePlan(bodyWith(t, members))
		if _, sentence := api.Judge(err); !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(sentence, want) {
			t.Errorf("%.80s: %v; want %s", members, err, want)
		}
	}
	for body, want := range map[string]error{``: api.ErrBadRequest, `{"name":`: api.ErrBadRequest, `[]`: api.ErrUnprocessable, `{"name":"a","name":"b"}`: api.ErrUnprocessable} {
		if _, err := ParsePlan([]byte(body)); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", body, err, want)
		}
	}
}

func TestPlanChanged(t *testing.T) {
	p, err := ParsePlan([]byte(fullPlanBody))
	if err != nil {
		t.Fatal(err)
	}
	before, shown := jsonText(t, p), jsonText(t, Campaign{ID: 3, Self: Path + "/3", State: Paused, Plan: p, Pause: &Pause{}, Started: time.Now()})
	for _, c := range []struct {
		body     string
		edit     func(*Plan)
		conflict string // after the start
	}{
		{shown, func(*Plan) {}, ""},
		{strings.Replace(shown, `"running":500`, `"running":7`, 1), func(p *Plan) { p.Limits.Running = 7 }, ""},
		{`{"limits":{"running":7},"stop":{"least":9}}`, func(p *Plan) { p.Limits.Running, p.Stop.Least = 7, 9 }, ""},
		{`{"limits":{"bytesPerSecond":null}}`, func(p *Plan) { p.Limits.BytesPerSecond = 0 }, ""},
		{`{"window":null,"end":null,"note":null,"name":"b"}`, func(p *Plan) { p.Window, p.End, p.Note, p.Name = nil, time.Time{}, "", "b" }, ""},
		{`{"window":{"from":"02:00","to":"03:00"}}`, func(p *Plan) { p.Window = &Window{"02:00", "03:00", "Europe/Berlin", CoversInstall} }, ""},
		{`{"soak":"1d"}`, func(*Plan) {}, ""},
		{`{"soak":"1h"}`, func(p *Plan) { p.Soak = Duration(time.Hour) }, "soak"},
		{`{"requires":null}`, func(p *Plan) { p.Requires = "" }, "requires"},
		{`{"canary":{"gate":"auto"}}`, func(p *Plan) { p.Canary.Gate = Auto }, "canary"},
		{`{"waves":null}`, func(p *Plan) { p.Waves = DefaultPlan().Waves }, "waves"},
		{`{"targets":{"groupId":5}}`, func(p *Plan) { p.Targets.Filter, p.Targets.Group = "", 5 }, "targets"},
		{`{"profile":{"name":"b"}}`, func(p *Plan) { p.Firmware, p.Profile = nil, &Profile{Name: "b"} }, "firmware"},
	} {
		want := p
		c.edit(&want)
		for _, started := range []bool{false, true} {
			got, err := p.Changed([]byte(c.body), started)
			if started && c.conflict != "" {
				if !errors.Is(err, api.ErrConflict) || !strings.Contains(err.Error(), c.conflict+" cannot be changed") {
					t.Errorf("%s after the start: %v", c.body, err)
				}
			} else if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s, started %v: %v\ngot  %s\nwant %s", c.body, started, err, jsonText(t, got), jsonText(t, want))
			}
		}
	}
	if after := jsonText(t, p); after != before {
		t.Errorf("Changed has changed its receiver to %s", after)
	}
	p.Targets = Targets{} // its IDs were looked up
	if _, err := p.Changed([]byte(jsonText(t, p)), true); err != nil {
		t.Errorf("a started campaign of IDs: %v", err)
	}
	if _, err := p.Changed([]byte(`{"limits":{"running":0}}`), true); !errors.Is(err, api.ErrUnprocessable) {
		t.Errorf("no transfers at all: %v", err)
	}
}

func TestPlanKinds(t *testing.T) {
	for _, c := range []struct {
		members   string
		kind      campaign.Kind
		operation string
		needed    bool // by a device that runs 2
	}{
		{``, campaign.Firmware, `{"c8y_Firmware":{"name":"meter","version":"2","url":""}}`, false},
		{`"firmware":{"name":"meter","version":"2.0"}`, campaign.Firmware, `"2.0"`, true},
		{`"firmware":null,"operationPrototype":{"c8y_Firmware":{"name":"m","version":"2"}}`, campaign.Firmware, `c8y_Firmware`, false},
		{`"firmware":null,"operationPrototype":{"c8y_Firmware":{"name":"m","version":"2","versionResource":"/3/0/19"}}`, campaign.Firmware, `/3/0/19`, true},
		{commandMember("fwupdate m;2;"), campaign.Firmware, `fwupdate`, false},
		{commandMember("fwupdate -f m;2;"), campaign.Firmware, `fwupdate`, true},
		{commandMember("write /3/0/15 fwupdate"), campaign.Command, `write`, true},
		{`"firmware":null,"operationPrototype":{"c8y_Restart":{}}`, campaign.Command, `c8y_Restart`, true},
		{`"firmware":null,"profile":{"name":"b"}`, campaign.Profile, ``, true},
	} {
		p := parsedWith(t, c.members)
		operation, needed := string(p.Operation()), p.NeedsChange()(&Facts{Traits: Traits{Firmware: "2"}})
		if p.Kind() != c.kind || !strings.Contains(operation, c.operation) || (operation == "") != (c.operation == "") || needed != c.needed {
			t.Errorf("%s: %s, %s, needed %v", c.members, p.Kind(), operation, needed)
		}
	}
}

func TestPlanTerms(t *testing.T) {
	p := parsedWith(t, `"firmware":null,"profile":{"name":"b","revision":4,"keep":"report"},"retries":3`)
	want := campaign.Terms{
		Campaign: 7, Kind: campaign.Profile, Started: time.Unix(9, 0), Watch: time.Hour, SilentAfter: 30 * time.Minute, FailAfter: day,
		RetryAfter: []time.Duration{time.Hour, 12 * time.Hour, 12 * time.Hour}, Revision: 4, Keep: true, ReportOnly: true,
	}
	if got := p.Terms(7, want.Started); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestParseExclusion(t *testing.T) {
	for body, want := range map[string]Exclusion{`{"filter":" hw:C "}`: {Filter: "hw:C"}, `{"deviceIds":["1",2]}`: {Devices: []ids.Object{1, 2}}} {
		if got, err := ParseExclusion([]byte(body)); err != nil || got.Filter != want.Filter || !slices.Equal(got.Devices, want.Devices) {
			t.Errorf("%s: %+v, %v", body, got, err)
		}
	}
	for _, body := range []string{`{}`, `{"deviceIds":[]}`, `{"filter":"*"}`, `{"filter":"hardware:C"}`, `{"filter":"a","deviceIds":[1]}`, `{"ids":[1]}`} {
		if _, err := ParseExclusion([]byte(body)); !errors.Is(err, api.ErrUnprocessable) {
			t.Errorf("%s: %v", body, err)
		}
	}
}

// FuzzParsePlan checks that a plan survives being stored, and being sent back.
func FuzzParsePlan(f *testing.F) {
	f.Add([]byte(fullPlanBody))
	f.Add(bodyWith(f, commandMember("write /3/0/15 <a>")+`,"targets":{"deviceIds":[1,"2"]},"retries":0,"retryAfter":[]`))
	f.Add(bodyWith(f, `"firmware":null,"profile":{"name":"b","keep":"report"},"soak":"2d1.5s"`))
	f.Fuzz(func(t *testing.T, body []byte) {
		p, err := ParsePlan(body)
		if err != nil {
			if !api.Refused(err) {
				t.Fatalf("no refusal: %v", err)
			}
			return
		}
		shown := jsonText(t, Campaign{Self: Path, Plan: p})
		var stored Campaign
		if err := json.Unmarshal([]byte(shown), &stored); err != nil || jsonText(t, stored) != shown {
			t.Fatalf("%s is stored as %s: %v", shown, jsonText(t, stored), err)
		}
		if again, err := stored.Changed([]byte(shown), true); err != nil || jsonText(t, again) != jsonText(t, p) {
			t.Fatalf("%s comes back as %s: %v", shown, jsonText(t, again), err)
		}
		for _, filter := range p.Filters(nil) {
			if err := checkFilter("filter", filter); err != nil {
				t.Fatal(err)
			}
		}
		p.Preview(&Sample{Now: time.Unix(18e8, 0), Total: 1, Facts: []Facts{{LwM2M: true, Interval: time.Hour}}})
	})
}

func TestPlanChoosesAlarms(t *testing.T) {
	for choice, isValid := range map[string]bool{"none": true, "c8y_Boot* -c8y_BootTime": true, "all": false, "CRITICAL": false, "none a": false, "- a": false, "*Alarm": false, "!hot": false} {
		p, err := ParsePlan([]byte(`{"firmware":{"name":"m","version":"1"},"targets":{"filter":"*"},"watchAlarms":"` + choice + `"}`))
		if (err == nil) != isValid || isValid && string(p.Terms(1, evening).WatchAlarms) != choice {
			t.Errorf("%q: %+v, %v", choice, p, err)
		}
	}
}

func TestSameJSON(t *testing.T) {
	for pair, want := range map[[2]string]bool{
		{`{"a":1,"b":"<"}`, `{"b":"\u003c", "a":1}`}: true,
		{`9007199254740992`, `9007199254740993`}:     false, // the same float64
		{`1`, `1.0`}:                                 false,
		{``, `null`}:                                 true,
		{``, `{}`}:                                   false,
		{`{`, `{`}:                                   false,
	} {
		if SameJSON([]byte(pair[0]), []byte(pair[1])) != want {
			t.Errorf("%q: want %t", pair, want)
		}
	}
}

// A zero that the JSON omitted would turn into the field's default.
func TestZeroValuesSurviveTheRoundTrip(t *testing.T) {
	zeros := Plan{Canary: Canary{Devices: new(0)}, Waves: []Wave{{Percent: 100}}, RetryAfter: []Duration{}}
	shown := jsonText(t, Campaign{Plan: zeros})
	for _, body := range []string{jsonText(t, zeros), shown, strings.Replace(shown, `,"early":false`, "", 1)} { // the last is from 0.6.0
		got, err := DefaultPlan().Overlaid([]byte(body))
		if err != nil || !reflect.DeepEqual(got, zeros) {
			t.Errorf("%s is read as %+v, %v", body, got, err)
		}
	}
}

func TestPartialTargetsAndWindowsAreMerged(t *testing.T) {
	const members = `"targets":{"filter":"a","dynamic":true,"every":"1h"},"window":{"from":"01:00","to":"04:00","zone":"Asia/Tokyo"}`
	stored := parsedWith(t, members)
	for body, want := range map[string]string{
		`{"targets":{"filter":"b"}}`:    `{"filter":"b","dynamic":true,"every":"1h"}`,
		`{"targets":{"groupId":5}}`:     `{"groupId":"5","dynamic":true,"every":"1h"}`,
		`{"targets":{"deviceIds":[5]}}`: `{"deviceIds":["5"],"dynamic":false}`,
		`{"targets":{"dynamic":false}}`: `{"filter":"a","dynamic":false}`,
		`{"targets":{"every":null}}`:    `{"filter":"a","dynamic":true,"every":"10m"}`,
		`{"window":{"to":"05:00"}}`:     `{"from":"01:00","to":"05:00","zone":"Asia/Tokyo","covers":"install"}`,
	} {
		got, err := stored.Changed([]byte(body), false)
		if err != nil || !strings.Contains(jsonText(t, got), want) {
			t.Errorf("%s gives %s, %v", body, jsonText(t, got), err)
		}
	}
	if !reflect.DeepEqual(stored, parsedWith(t, members)) {
		t.Errorf("the former plan has changed to %s", jsonText(t, stored))
	}
}
