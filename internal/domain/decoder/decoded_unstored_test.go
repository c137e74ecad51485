package decoder

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestProposals(t *testing.T) {
	for _, c := range []struct{ name, output, data, want, stored string }{
		{"nothing to add", ``, `{"n":1,"name":"x"}`, ``, ""},
		{"units and states", `{"type":"well","fields":{"id":{}}}`, `{"id":1,"depth":"1.615 m","pump":"OFF"}`,
			`{"type":"well","fields":{"id":{},"depth":{"unit":"m"},"pump":{"numbers":{"on":1,"off":0}}}}`, "12:00:00 well well.depth=1.615m well.pump=0"},
		{"the data is a list", ``, `[{"field":"BAT","value":"3.6V","timestamp":1767225600},{"field":"T","value":21,"timestamp":1767225600}]`,
			`{"lists":{"[]":{"time":"timestamp","name":"field"}},"fields":{"[].BAT":{"unit":"V"}}}`, "@00:00:00 tank tank.BAT=3.6V; @00:00:00 tank tank.T=21"},
		{"a list of lists", `null`, `{"m":[[{"Type":"air","value":1,"ts":1767225600}],[{"Type":"soil","value":2,"ts":1767225600}]]}`,
			`{"lists":{"m":{},"m[][]":{"time":"ts","name":"Type"}}}`, "@00:00:00 tank tank.m_air=1; @00:00:00 tank tank.m_soil=2"},
		{"pairs of time and value", ``, `{"totals":[["2026-01-01T00:00:00Z",4010],["2026-01-01T00:15:00Z",4011]]}`,
			`{"lists":{"totals":{"time":"0"}}}`, "@00:00:00 tank tank.totals=4010; @00:15:00 tank tank.totals=4011"},
		{"a large value before its time", ``, `{"totals":[[1200000000,1767225600,7]]}`,
			`{"lists":{"totals":{"time":"1"}}}`, "@00:00:00 tank tank.totals=1200000000 tank.totals_2=7"},
		{"the time of the result", ``, `{"timestamp":1767225600,"level":4}`, `{"time":"timestamp"}`, "@00:00:00 tank tank.level=4"},
		{"a time with an unusual name", ``, `{"log":[{"readAt":"2026-01-01T00:00:00Z","v":1}]}`,
			`{"lists":{"log":{"time":"readAt"}}}`, "@00:00:00 tank tank.log_v=1"},
	} {
		got, question := Propose([]byte(c.output), payloadAt(noon, 0), []byte(`{"data":`+c.data+`}`))
		if question != "" {
			t.Errorf("%s: %s", c.name, question)
		}
		if string(got) != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		} else if r := convert(t, c.want, payloadAt(noon, 0), c.data); got != nil && (show(r) != c.stored || len(r.Warnings) > 0) {
			t.Errorf("%s stores %s %q, want %s", c.name, show(r), r.Warnings, c.stored)
		}
	}
}

func TestAListWithoutTimesGetsAQuestion(t *testing.T) {
	for data, key := range map[string]string{
		`{"log":[{"wh":1767225600,"v":230}]}`:                 "log",
		`{"log":[1,2,3]}`:                                     "log",
		`{"log":[{"minutesAgo":15,"v":1}]}`:                   "log",
		`{"log":[{"time":900,"v":1}]}`:                        "log",
		`{"log":[{"time":1767225600,"v":1},{"v":2}]}`:         "log",
		`{"log":[{"from":1767225600,"to":1767226500,"v":1}]}`: "log",
		`{"log":[[1,4010],[2,4011]]}`:                         "log",
		`{"m":[[{"type":"air","value":1}]]}`:                  "m[][]",
	} {
		proposed, question := Propose(nil, payloadAt(noon, 0), []byte(`{"data":`+data+`}`))
		if proposed != nil || !strings.HasPrefix(question, "When were") || !strings.HasSuffix(question, `: "`+key+`".`) {
			t.Errorf("%s: the proposal is %s, and the question is %q", data, proposed, question)
		}
	}
}

func TestTwoKeysForOneList(t *testing.T) {
	if err := outputOf(t, `{"lists":{"m":{},"m[]":{}}}`).CheckNew(); err == nil || !strings.Contains(err.Error(), `use the key "m[][]"`) {
		t.Error(err)
	}
}

func TestLostReadingsDisplaceOtherWarnings(t *testing.T) {
	var data []string
	for i := range maxWarnings {
		data = append(data, fmt.Sprintf(`"n%d":1e999`, i))
	}
	warnings := convert(t, "", payloadAt(noon, 0), `{`+strings.Join(data, ",")+`,"log":[1]}`).Warnings
	if len(warnings) != maxWarnings || !strings.Contains(warnings[maxWarnings-1], `"log"`) {
		t.Error(warnings)
	}
}

func TestFieldsThatStop(t *testing.T) {
	var s State
	changed := noon.Add(-time.Hour)
	for i, step := range []struct {
		isChanged                     bool
		output, data, warned, numbers string
	}{
		{data: `{"a":1,"b":2}`, numbers: "1 2"},
		{data: `{"a":3}`, numbers: "3 2"}, // another kind of payload
		{data: `{"a":"error","b":2}`, warned: "a.", numbers: "- 2"},
		{data: `{"a":"error","b":null}`, warned: "a, b.", numbers: "- -"},
		{data: `{"a":4,"b":null}`, numbers: "4 -"},
		{isChanged: true, data: `{"b":5}`, warned: "a.", numbers: "- 5"},
		{data: `{"b":6}`, numbers: "- 6"},
		{isChanged: true, output: `{"fields":{"b":{}}}`, data: `{"a":7,"b":8}`, warned: "b.", numbers: "7 -"},
		{output: `{"fields":{"b":{}}}`, data: `{"a":7,"b":8}`, numbers: "7 -"},
	} {
		now := noon.Add(time.Duration(i) * time.Minute)
		if step.isChanged {
			changed = now.Add(-time.Second)
		}
		r := convert(t, step.output, payloadAt(now, 0), step.data)
		s.Advance(now, r)
		_, warned, _ := strings.Cut(s.Withdraw(r, changed), ": ")
		var numbers []string
		for _, last := range s.Fields {
			numbers = append(numbers, cmp.Or(last.Value.String(), "-"))
		}
		if got := strings.Join(numbers, " "); warned != step.warned || got != step.numbers {
			t.Errorf("step %d: warns of %q and has %s, want %q and %s", i, warned, got, step.warned, step.numbers)
		}
	}
}

func TestTrialLosesFields(t *testing.T) {
	before := convert(t, "", payloadAt(noon, 0), `{"a":1,"b":2,"c":3}`)
	if got := convert(t, "", payloadAt(noon, 0), `{"a":1,"b":"two","d":3}`).LostSince(before); !strings.HasSuffix(got, ": b, c.") || before.LostSince(before) != "" {
		t.Error(got)
	}
}

func TestReadingsThatOnlyTheScriptCanSave(t *testing.T) {
	for returned, want := range map[string]string{
		`{"data":{"a":1},"messages":[{"v":21}],"battery":90,"note":"x","errors":[]}`:                     "battery, messages.",
		`{"data":{"a":1,"b":"1e3","c":"21,5","d":".5"}}`:                                                 "b, c, d.",
		`{"data":{"a":1,"DATALOG":"[21.9,33.1,2026-12-19 04:28:57],"}}`:                                  "DATALOG.",
		`{"data":{"a":1,"log":["21,5"]}}`:                                                                `"log".`,
		`{"data":{"a":1,"day":"2026-12-19","version":"1.2.3","serial":"6136E1234567"},"warnings":false}`: "",
	} {
		_, warnings, err := outputOf(t, `{}`).Script(payloadAt(noon, 0), []byte(returned))
		all := strings.Join(warnings, " ")
		if err != nil || len(warnings) != min(len(want), 1) || !strings.HasSuffix(all, want) {
			t.Errorf("%s: %q, %v; want a warning of %q", returned, warnings, err, want)
		}
	}
}
