package decoder

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// noon is when payloads arrive. Its day begins at 1767225600.
var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func payloadAt(at time.Time, instance uint16) Payload {
	return Payload{ID: ids.NextOperation(0, at, 0), Decoder: "tank", Path: lwm2m.NewPath(31000, instance, 0), At: at}
}

func outputOf(t testing.TB, text string) *Output {
	t.Helper()
	o, err := ParseOutput([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func convert(t testing.TB, output string, p Payload, data string) *Result {
	t.Helper()
	r, _, err := outputOf(t, output).Script(p, []byte(`{"data":`+data+`}`))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// showTime marks an own time with @.
func showTime(t devicetype.Time) string {
	switch text := t.At.Format("15:04:05.999"); {
	case t.Stamped:
		return "@" + text
	case !t.Device.IsZero():
		return text + "(" + t.Device.Format(time.DateOnly) + ")"
	default:
		return text
	}
}

func show(r *Result) string {
	var items []string
	for _, m := range r.Measurements {
		text := showTime(m.Time) + " " + m.Shape.Type
		for i, s := range m.Shape.Series {
			text += fmt.Sprintf(" %s.%s=%s%s", s.Fragment, s.Name, m.Values[i], s.Unit)
		}
		items = append(items, text)
	}
	for _, e := range r.Events {
		items = append(items, strings.TrimSuffix(fmt.Sprintf("%s %s %q %s", showTime(e.Time), e.Type, e.Text, e.Members.Append(nil)), " {}"))
	}
	for _, f := range r.Fixes {
		items = append(items, fmt.Sprintf("%s %s", showTime(f.Event.Time), f.Event.Position))
	}
	return strings.Join(items, "; ")
}

const (
	timedLog = `{"lists":{"log":{"time":"ts"}}}`
	located  = `{"position":{"lat":"gps.lat","lng":"gps.lon"}}`
)

var conversions = []struct{ name, output, data, want, warning string }{
	{"numbers and Booleans", ``, `{"level":100,"battery":{"percent":7.5},"open":true,"name":"x","none":null,"list":[1]}`, "12:00:00 tank tank.level=100 tank.battery_percent=7.5 tank.open=1", `output.lists: "list"`},
	{"texts", `null`, `{"a":"23.50","b":" -007 ","c":"12E3","d":"0x1F","e":"1e-2","f":"","g":"1,5","h":"+0"}`, "12:00:00 tank tank.a=23.5 tank.b=-7 tank.e=0.01 tank.h=0", "The numbers in these texts are not stored. Change the script to return numbers or arrays for: c, g."},
	{"64 bits", ``, `{"n":18446744073709551615}`, "12:00:00 tank tank.n=18446744073709551615", ""},
	{"units", ``, `{"t":{"unit":"°C","value":"21.5","raw":215},"value":3,"unit":"V"}`, "12:00:00 tank tank.t=21.5°C tank.t_raw=215 tank.value=3V", ""},
	{"odd names", ``, `{"PM2.5, \"fine\"":1,"{instance}":2}`, `12:00:00 tank tank.PM2_5__"fine"=1 tank._instance_=2`, ""},
	{"a reserved type", `{"type":"time"}`, `4`, "12:00:00 time time_.value=4", ""},
	{"two fields for one series", ``, `{"a_b":1,"a":{"b":2}}`, fmt.Sprintf("12:00:00 tank tank.a_b=1 tank.a_b_%08x=2", uint32(hash("a.b"))), "another field already uses a_b"},
	{"nothing", ``, `{"name":"x"}`, "", "Nothing is stored"},
	{"fields", `{"fields":{"level":{"measurement":{"type":"fill","series":"fill.L","unit":"cm"}},"serial":{},"raw":{},"door":{"event":{"type":"door","text":"It is {value}"}}}}`,
		`{"level":1,"serial":42,"raw":{"a":1},"door":"open","other":2}`, `12:00:00 fill fill.L=1cm; 12:00:00 tank tank.other=2; 12:00:00 door "It is open"`, ""},
	{"no number", `{"fields":{"a":{"measurement":{"type":"a","series":"b"}}}}`, `{"a":"full"}`, "", "a is not a number"},
	{"own time", `{"time":"at"}`, `{"n":1,"at":"2026-01-01T02:00:00+01:00"}`, "@01:00:00 tank tank.n=1", ""},
	{"seconds and milliseconds", timedLog, `{"log":[{"ts":1767225600.5,"n":1},{"ts":1767225601250,"n":2},{"ts":"1767225602","n":3}],"n":4}`,
		"12:00:00 tank tank.n=4; @00:00:00.5 tank tank.log_n=1; @00:00:01.25 tank tank.log_n=2; @00:00:02 tank tank.log_n=3", ""},
	{"bad clocks", timedLog, `{"log":[{"ts":86400,"n":1},{"ts":1e300,"n":2},{"ts":-5,"n":3}]}`,
		"12:00:00(1970-01-02) tank tank.log_n=1; 12:00:00 tank tank.log_n=2; 12:00:00 tank tank.log_n=3", "before 2001"},
	{"no time", timedLog, `{"log":[{"n":1},{"ts":"01/02/2026","n":2}]}`, "12:00:00 tank tank.log_n=1; 12:00:00 tank tank.log_n=2", "log[].ts is missing"},
	{"nested lists", `{"lists":{"[]":{"time":"ts"},"[].v":{}}}`, `[{"ts":1767225600,"v":[1,2]}]`, "@00:00:00 tank tank.v=1; @00:00:00 tank tank.v=2", "several values with the same timestamp"},
	{"items with names", `{"lists":{"[]":{"time":"ts","name":"of"}}}`, `[{"ts":1767225600,"of":"t","value":21,"unit":"°C"},{"ts":1767225600,"of":2,"min":3}]`,
		"@00:00:00 tank tank.t=21°C; @00:00:00 tank tank.2_min=3", ""},
	{"readings beside a flag", ``, `{"ok":true,"items":[{"t":"21.5"}],"m":[[1]]}`, "12:00:00 tank tank.ok=1", `output.lists: "items", "m"`},
	{"arrays without readings", ``, `{"n":1,"none":[],"tags":["x",{"5":null,"open":"door"}]}`, "12:00:00 tank tank.n=1", ""},
	{"a dropped array", `{"fields":{"raw":{},"door":{}}}`, `{"n":1,"raw":[1,2],"door":"open"}`, "12:00:00 tank tank.n=1", ""},
	{"a list of lists", `{"lists":{"m":{}}}`, `{"n":1,"m":[[1]]}`, "12:00:00 tank tank.n=1", `output.lists: "m[][]"`},
	{"the inner list", `{"lists":{"m":{},"m[][]":{}}}`, `{"m":[[1]]}`, "12:00:00 tank tank.m=1", ""},
	{"out of range", ``, `{"n":1,"huge":1e999}`, "12:00:00 tank tank.n=1", "huge is not stored"},
	{"a unit by default", ``, `{"n":1,"d":"1.6 m","h":"45%"}`, "12:00:00 tank tank.n=1", `"unit" in output.fields for these fields: d, h.`},
	{"a state by default", ``, `{"n":1,"door":"OPEN"}`, "12:00:00 tank tank.n=1", `"numbers" in output.fields for these fields: door.`},
	{"other texts", ``, `{"n":1,"id":"01FF","at":"2026-01-01 10:00","day":"2026/01/02","v":"1.2.3","road":"12 Main Street"}`, "12:00:00 tank tank.n=1", ""},
	{"units in texts", `{"fields":{"d":{"unit":"m"},"t":{"unit":"°C"},"i":{"unit":"A"},"n":{"unit":"V"},"p":{"unit":"ug/m3"}}}`,
		`{"d":" 1.615\u00a0m","t":"−3.5℃","i":"12A","n":3,"p":"1.5e2 ug/m3"}`, "12:00:00 tank tank.d=1.615m tank.t=-3.5°C tank.i=12A tank.n=3V tank.p=150ug/m3", ""},
	{"the unit of a measurement", `{"fields":{"d":{"measurement":{"type":"w","series":"D","unit":"m"}},"e":{"measurement":{"type":"w","series":"E"}},"t":{"unit":"°C","measurement":{"type":"w","series":"T","unit":"Cel"}}}}`,
		`{"d":"1.25 m","e":"7 mm","t":"21 °C"}`, "12:00:00 w w.D=1.25m w.E=7mm w.T=21Cel", ""},
	{"another unit", `{"fields":{"d":{"unit":"m"}}}`, `{"d":"125 cm"}`, "", "d has the unit cm instead of m"},
	{"a decimal comma", `{"fields":{"d":{"unit":"m"}}}`, `{"d":"1,615 m"}`, "", "d is not a number"},
	{"states", `{"fields":{"a":{"numbers":{"open":1,"Close":0},"event":{"type":"a","text":"{value}"}},"b":{"numbers":{"255":null}},"c":{"unit":"m","numbers":{"dry":0}}}}`,
		`{"a":"close ","b":"255","c":"DRY"}`, `12:00:00 tank tank.a=0 tank.c=0m; 12:00:00 a "close "`, ""},
	{"an unknown state", `{"fields":{"a":{"numbers":{"open":1}}}}`, `{"a":"ajar"}`, "", `"ajar", which is not listed in its "numbers"`},
	{"a position", located, `{"gps":{"lat":52.5,"lon":"13.4"}}`, `12:00:00 {"lat":52.5,"lng":13.4}`, ""},
	{"no fix", located, `{"gps":{"lat":0,"lon":0,"n":3}}`, "12:00:00 tank tank.gps_n=3", ""},
	{"no degrees", located, `{"gps":{"lat":525000,"lon":13}}`, "", "not a valid latitude"},
}

func TestScript(t *testing.T) {
	for _, c := range conversions {
		r := convert(t, c.output, payloadAt(noon, 0), c.data)
		if got, warned := show(r), strings.Join(r.Warnings, " "); got != c.want || !strings.Contains(warned, c.warning) || c.warning == "" && warned != "" {
			t.Errorf("%s:\n got %s (%s)\nwant %s (%s)", c.name, got, warned, c.want, c.warning)
		}
	}
	if got := show(convert(t, "", payloadAt(noon, 2), `{"n":1}`)); got != "12:00:00 tank tank.n_2=1" {
		t.Errorf("a further instance gives %s", got)
	}
}

func TestFixWithoutTimeIsNotTheNewest(t *testing.T) {
	r := convert(t, `{"lists":{"[]":{"time":"ts"}},"position":{"lat":"[].y","lng":"[].x"}}`, payloadAt(noon, 0), `[{"ts":0,"y":51,"x":1},{"ts":1767225600,"y":50,"x":1}]`)
	if got := string(r.Answer()); len(r.Fixes) != 2 || !strings.Contains(got, `"value":{"lat":50,`) {
		t.Error(got)
	}
}

func logOf(items int) string {
	return `{"data":{"log":[` + strings.Repeat(`{"ts":1767225600,"n":1},`, items-1) + `{"n":1}]}}`
}

func TestFailedScripts(t *testing.T) {
	for returned, want := range map[string]string{
		``: "returned nothing", `5`: "returned 5", `null`: "no data", `{"level":1}`: "no data", `{"data":null}`: "no data",
		`{"data":{"n":1},"errors":["bad CRC",{"at":2}]}`: `bad CRC; {"at":2}`, `{"data":{"n":1},"errors":"short"}`: "short",
		`{"data":{"n":1},"errors":[]}`: "<nil>", logOf(MaxResultItems): "<nil>", logOf(MaxResultItems + 1): "more than 10000 items",
	} {
		if _, _, err := outputOf(t, timedLog).Script(payloadAt(noon, 0), []byte(returned)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.60s: %v, want %s", returned, err, want)
		}
	}
}

func TestRefusedOutputs(t *testing.T) {
	const measured = `{"measurement":{"type":"a","series":"b"}}`
	for output, want := range map[string]string{
		`[]`: "output", `{"field":{}}`: "field", `{"type":"tank."}`: "output.type", `{"time":"log[].ts"}`: "inside an array",
		`{"fields":{"log[].n":{}}}`: `"log" must also be added to "lists"`, `{"lists":{"a[].b":{}}}`: `"a" must also be added to "lists"`, `{"lists":{"log":{"times":"ts"}}}`: "times",
		`{"fields":{"n":{"autoObserve":true}}}`: "autoObserve", `{"fields":{"n":{"event":{"type":"a"}}}}`: "event.text", `{"fields":{"n":null}}`: "output.fields.n",
		`{"fields":{"m":` + measured + `,"n":` + measured + `}}`: "same series", `{"position":{"lat":"a"}}`: "position.lng",
		`{"fields":{"n":{"unit":"1 m"}}}`: "not a unit", `{"fields":{"n":{"numbers":{}}}}`: "map texts to numbers", `{"fields":{"n":{"numbers":{"a":"b"}}}}`: "expected a number",
		`{"fields":{"n":{"numbers":{"on":1,"ON":0}}}}`: "twice", `{"lists":{"m":{}},"fields":{"m[][].v":{}}}`: `"m[][]" must also be added to "lists"`,
	} {
		if _, err := ParseOutput([]byte(output)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", output, err, want)
		}
	}
}

func TestTrial(t *testing.T) {
	const output = `{"time":"at","fields":{"levle":{},"id":{}}}`
	r := convert(t, output, payloadAt(noon, 0), `{"at":1767225600,"level":{"value":1,"unit":"m"},"id":1,"name":"x","log":[]}`)
	var got []string
	for _, f := range r.Fields {
		got = append(got, f.Becomes())
	}
	got = append(append(got, outputOf(t, output).Absent(r)...), string(r.Answer()))
	want := "the time|series tank.level in m|nothing: the output settings drop this field|nothing: the value is text|nothing: output.lists does not name this array; its key is \"log\"|levle|" +
		`{"alarms":[],"events":[],"measurements":[{"series":"tank","time":"2026-01-01T00:00:00.000Z","type":"tank","values":[{"seriesName":"level","unit":"m","value":1}]}]}`
	if strings.Join(got, "|") != want {
		t.Errorf(" got %s\nwant %s", strings.Join(got, "|"), want)
	}
}

func FuzzScript(f *testing.F) {
	for _, c := range conversions {
		f.Add(c.output, c.data)
	}
	f.Fuzz(func(t *testing.T, output, data string) {
		o, err := ParseOutput([]byte(output))
		if err != nil {
			return
		}
		r, _, err := o.Script(payloadAt(noon, 0), []byte(`{"data":`+data+`}`))
		if err != nil {
			return
		}
		if proposed, _ := Propose([]byte(output), payloadAt(noon, 0), []byte(`{"data":`+data+`}`)); proposed != nil {
			outputOf(t, string(proposed))
		}
		var s State
		s.Advance(noon, r)
		if restart(t, &s); !json.Valid(r.Answer()) {
			t.Errorf("the answer is %q", r.Answer())
		}
	})
}
