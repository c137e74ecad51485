package devicetype

import (
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// step is one message, what it becomes, and the state behind it.
type step struct{ message, want, state string }

func run(t *testing.T, name string, d *Device, steps ...step) {
	t.Helper()
	var s MappingState
	var out MappingResult
	for i, step := range steps {
		before := s
		frozen := MappingState{slices.Clone(s.Problems), slices.Clone(s.Raised), s.More, s.Lost}
		s = Map(noon, d, nodes(t, step.message), s, &out)
		expect(t, fmt.Sprintf("%s, message %d", name, i+1), &out, step.want)
		if got := mappingDescribe(s); got != step.state {
			t.Errorf("%s, message %d: the state is %q, want %q", name, i+1, got, step.state)
		}
		if !reflect.DeepEqual(before, frozen) {
			t.Errorf("%s, message %d: the state that was given changed", name, i+1)
		}
		if changed := mappingDescribe(s) != mappingDescribe(before); changed != out.Changed {
			t.Errorf("%s, message %d: changed is %t", name, i+1, out.Changed)
		}
	}
}

func mappingDescribe(s MappingState) string {
	var words []string
	for _, p := range s.Problems {
		words = append(words, map[bool]string{unmapped: "unmapped ", failed: "failed "}[p.Failed]+p.Path.String())
	}
	for _, r := range s.Raised {
		words = append(words, r.Type+" "+r.Path.String())
	}
	if s.More {
		words = append(words, "more")
	}
	return strings.Join(words, ", ")
}

func alarm(type_, status, when string) string {
	return `{"alarm":{"severity":"MAJOR","type":"` + type_ + `","status":"` + status + `","text":"T"` + when + `}}`
}

func TestAlarms(t *testing.T) {
	const above = `,"when":{"type":"number","rule":"greater","value":"8"}`
	const raised, cleared = "alarm hot ACTIVE MAJOR x1", "alarm hot CLEARED x1"
	run(t, "without a rule", device(t, `{"0":`+alarm("hot", "ACTIVE", "")+`}`),
		step{"/40000/0/0=1", raised, ""}, step{"/40000/0/0=1", raised, ""}, step{"/40000/0/0=1@-2 /40000/0/0=2@-1", "alarm hot ACTIVE MAJOR x2 at -1s", ""})
	run(t, "with a rule", device(t, `{"0":`+alarm("hot", "ACTIVE", above)+`}`),
		step{"/40000/0/0=8", "", ""}, step{"/40000/0/0=9", raised, "hot /40000/0/0"}, step{"/40000/0/0=10", raised, "hot /40000/0/0"},
		step{"/40000/0/0=7", cleared, ""}, step{"/40000/0/0=7", "", ""})
	run(t, "a history", device(t, `{"0":`+alarm("hot", "ACTIVE", above)+`}`),
		step{"/40000/0/0=1@-10 /40000/0/0=9@-20 /40000/0/0=9@-30", "alarm hot ACTIVE MAJOR x2 at -20s\n alarm hot CLEARED x1 at -10s", ""})
	run(t, "one alarm of two instances", device(t, `{"0":`+alarm("hot", "ACTIVE", above)+`}`),
		step{"/40000/0/0=9 /40000/1/0=9", "alarm hot ACTIVE MAJOR x2", "hot /40000/0/0, hot /40000/1/0"}, step{"/40000/0/0=1", "", "hot /40000/1/0"}, step{"/40000/1/0=1", cleared, ""})
	run(t, "another resource clears it", device(t, `{"0":`+alarm("hot", "ACKNOWLEDGED", above)+`,"1":`+alarm("hot", "CLEARED", "")+`}`),
		step{"/40000/0/0=9", "alarm hot ACKNOWLEDGED MAJOR x1", "hot /40000/0/0"}, step{"/40000/0/1=1", cleared, ""}, step{"/40000/0/0=1", "", ""})
	run(t, "a rule that cannot be decided", device(t, `{"20":`+alarm("hot", "ACTIVE", above)+`}`),
		step{"/40000/0/20=9", raised, "hot /40000/0/20"}, step{"/40000/0/20='warm", "alarm c8y_LWM2MMappingFailed_/40000/0/20 ACTIVE MAJOR x1", "failed /40000/0/20, hot /40000/0/20"},
		step{"/40000/0/20=1", cleared + "\n alarm c8y_LWM2MMappingFailed_/40000/0/20 CLEARED x1", ""})

	d := device(t, `{"0":`+alarm("hot", "ACTIVE", `,"when":{"type":"objectLink","rule":"equals","value":"/40000/0/1"}`)+`}`)
	run(t, "a link to an unknown value", d, step{"/40000/0/0=5", "", ""}, step{"/40000/0/1=5 /40000/0/0=5", raised, "hot /40000/0/0"})
	d.Last = known(map[string]lwm2m.Value{"/40000/0/1": lwm2m.Float(6)})
	run(t, "a link", d, step{"/40000/0/0=6", raised, "hot /40000/0/0"}, step{"/40000/0/0=5", cleared, ""})

	// What comes late says nothing about now, but stays a measurement.
	d = device(t, `{"0":{"measurement":{"type":"m","series":"f.s"},`+alarm("hot", "ACTIVE", above)[1:]+`,"10":{"customActions":["device:updateModelNumber"]}}`)
	d.Old = func(_ lwm2m.Path, at time.Time) bool { return at.Before(noon.Add(-time.Minute)) }
	run(t, "a late history", d,
		step{"/40000/0/0=9@-30 /40000/0/10='new@-30", "measurement m f.s=9 at -30s\n alarm hot ACTIVE MAJOR x1 at -30s\n change c8y_Hardware.model \"new\"", "hot /40000/0/0"},
		step{"/40000/0/0=1@-90 /40000/0/10='old@-90", "measurement m f.s=1 at -1m30s", "hot /40000/0/0"})
}

// The two alarms of the mapping itself.
func TestProblems(t *testing.T) {
	const unknown, bad = "c8y_LWM2MNoMappingFound_/3303/0/5700", "c8y_LWM2MMappingFailed_/40000/0/20"
	d := device(t, `{"20":`+temperature+`}`)
	run(t, "nobody defined it", d,
		step{"/3303/0/5700=1", "alarm " + unknown + " ACTIVE MINOR x1", "unmapped /3303/0/5700"},
		step{"/3303/0/5700=2@-1 /3303/0/5700=3@-2", "alarm " + unknown + " ACTIVE MINOR x2 at -1s", "unmapped /3303/0/5700"},
		step{"/40000/0/99=1 /40000/0/1=1", "alarm c8y_LWM2MNoMappingFound_/40000/0/99 ACTIVE MINOR x1", "unmapped /3303/0/5700, unmapped /40000/0/99"})
	run(t, "no number", d,
		step{"/40000/0/20='warm", "alarm " + bad + " ACTIVE MAJOR x1", "failed /40000/0/20"},
		step{"/40000/0/20/0='cold /40000/0/20/1=5", "measurement c8y_T c8y_T.T_0_1=5C\n alarm " + bad + " ACTIVE MAJOR x1", "failed /40000/0/20"},
		step{"/40000/0/1=5", "", "failed /40000/0/20"},
		step{"/40000/0/20=5", "measurement c8y_T c8y_T.T=5C\n alarm " + bad + " CLEARED x1", ""})
	run(t, "the server's own objects", d, step{"/0/0/0='x /1/0/1=5 /2/0/0=1", "", ""})

	var first, want, state []string
	for i := range 25 {
		first = append(first, fmt.Sprintf("/3303/%d/5700=1", i))
		if i < MaxProblems {
			want = append(want, fmt.Sprintf("alarm c8y_LWM2MNoMappingFound_/3303/%d/5700 ACTIVE MINOR x1", i))
			state = append(state, fmt.Sprintf("unmapped /3303/%d/5700", i))
		}
	}
	var s MappingState
	var out MappingResult
	s = Map(noon, d, nodes(t, strings.Join(first, " ")), s, &out)
	expect(t, "more than there is room for", &out, strings.Join(want, "\n")+"\n alarm c8y_LWM2MMappingProblems ACTIVE MAJOR x5")
	if got := mappingDescribe(s); got != strings.Join(state, ", ")+", more" {
		t.Errorf("the state is %s", got)
	}

	// After the upload of a definition, all are cleared at once.
	o := &model.Object{ID: 3303, Version: lwm2m.V1_0, Name: "Temperature", Resources: []model.Resource{{ID: 5700, Name: "Value", Operations: model.Read}}}
	d.Protocols = NewSet(&Uploads{Objects: []*model.Object{o}}, nil)
	if s = Settle(noon, d, s, &out); mappingDescribe(s) != "" || !out.Changed || len(out.Alarms) != MaxProblems+1 || out.Alarms[MaxProblems].Type != MappingProblems || out.Alarms[0].Status != Cleared {
		t.Errorf("%q\n%s", mappingDescribe(s), show(&out))
	}
	if s = Settle(noon, d, s, &out); mappingDescribe(s) != "" || out.Changed || show(&out) != "" {
		t.Errorf("again: %s", show(&out))
	}
}

// A mapping that changes takes its open alarms with it.
func TestSettle(t *testing.T) {
	const above = `,"when":{"type":"number","rule":"greater","value":"8"}`
	s := MappingState{Problems: []Problem{{true, lwm2m.NewPath(40000, 0, 20)}}, Raised: []Raised{{"hot", lwm2m.NewPath(40000, 0, 0)}}}
	for name, c := range map[string]struct{ mappings, want string }{
		"nothing changed": {`{"0":` + alarm("hot", "ACTIVE", above) + `,"20":` + temperature + `}`, ""},
		"no mapping left": {`{}`, "alarm hot CLEARED x1\n alarm c8y_LWM2MMappingFailed_/40000/0/20 CLEARED x1"},
		"another type":    {`{"0":` + alarm("warm", "ACTIVE", above) + `,"20":` + temperature + `}`, "alarm hot CLEARED x1"},
	} {
		var out MappingResult
		Settle(noon, device(t, c.mappings), s, &out)
		expect(t, name, &out, c.want)
	}
}

// What lies on disks already: these bytes must not change.
func TestStoredState(t *testing.T) {
	s := MappingState{
		Problems: []Problem{{unmapped, lwm2m.NewPath(3303, 0, 5700)}, {failed, lwm2m.NewPath(40000, 0, 20)}}, More: true,
		Raised: []Raised{{"hot", lwm2m.NewPath(40000, 0, 0, 1)}}, Lost: true,
	}
	b := s.Append(nil)
	const golden = "010302" + "00" + "030ce700001644" + "01" + "039c4000000014" + "01" + "03686f74" + "049c40000000000001"
	if hex.EncodeToString(b) != golden {
		t.Errorf("stored as %x", b)
	}
	if got, err := ParseMappingState(b); err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("%+v, %v", got, err)
	}
	for cut := 1; cut < len(b); cut++ {
		if got, err := ParseMappingState(b[:cut]); !errors.Is(err, ErrState) {
			t.Errorf("cut at %d: %+v, %v", cut, got, err)
		}
	}
	if _, err := ParseMappingState(append([]byte{2}, b[1:]...)); !errors.Is(err, ErrState) {
		t.Error("a later version is read")
	}
	if got, err := ParseMappingState((&MappingState{}).Append(nil)); err != nil || !reflect.DeepEqual(got, MappingState{}) {
		t.Errorf("%+v, %v", got, err)
	}
}

// Alarms beyond the bound are cleared all the same.
func TestRaisedIsBounded(t *testing.T) {
	d := device(t, `{"0":`+alarm("hot", "ACTIVE", `,"when":{"type":"number","rule":"greater","value":"8"}`)+`}`)
	var s MappingState
	var out MappingResult
	for i := range uint16(MaxRaised + 5) {
		s = Map(noon, d, []lwm2m.Node{{Path: lwm2m.NewPath(40000, i, 0), Value: lwm2m.Integer(9)}}, s, &out)
	}
	if len(s.Raised) != MaxRaised || !s.Lost {
		t.Fatalf("%d raised, %t", len(s.Raised), s.Lost)
	}
	for i := range uint16(MaxRaised) {
		s = Map(noon, d, []lwm2m.Node{{Path: lwm2m.NewPath(40000, i, 0), Value: lwm2m.Integer(1)}}, s, &out)
	}
	expect(t, "the last one that is known", &out, "alarm hot CLEARED x1")
	Map(noon, d, []lwm2m.Node{{Path: lwm2m.NewPath(40000, MaxRaised, 0), Value: lwm2m.Integer(1)}}, s, &out)
	expect(t, "one that is not known", &out, "alarm hot CLEARED x1")
}

func TestValueAndLimitInTexts(t *testing.T) {
	d := device(t, `{"0":{"event":{"type":"e","text":"{value} {{value}}"},"alarm":{"severity":"MAJOR","type":"hot","status":"ACTIVE",`+
		`"text":"Sensor {instance} is {value} (limit: {limit})","when":{"type":"number","rule":"greater","value":"8"}}}}`)
	var out MappingResult
	Map(noon, d, []lwm2m.Node{{Path: lwm2m.NewPath(40000, 3, 0), Value: lwm2m.Float(float64(float32(22.6)))}}, MappingState{}, &out)
	if len(out.Alarms) != 1 || out.Alarms[0].Text != "Sensor 3 is 22.6 (limit: 8)" || out.Events[0].Text != "22.6 {value}" {
		t.Errorf("%+v, %+v", out.Alarms, out.Events)
	}
}

func TestProblemsNameTheResource(t *testing.T) {
	const mappings = `{"10":{"measurement":{"type":"a","series":"a.b"}}}`
	for _, c := range []struct {
		values     string
		unreadable []lwm2m.Path
		want       string
	}{
		{"/40000/0/10=warm", nil, `The value "warm" of R10 is not a number.`},
		{"/40000/2/10=warm", nil, `The value "warm" of R10 (/40000/2/10) is not a number.`},
		{"", []lwm2m.Path{lwm2m.NewPath(40000, 0, 1)}, "A notification for R1 was ignored"},
		{"", []lwm2m.Path{lwm2m.NewPath(40000, 0)}, "A notification for Sensor was ignored"},
		{"", []lwm2m.Path{lwm2m.NewPath(40000, 2)}, "A notification for Sensor (/40000/2) was ignored"},
		{"", []lwm2m.Path{lwm2m.NewPath(40001, 0, 1)}, "A notification for /40001/0/1 was ignored"},
		{"", []lwm2m.Path{lwm2m.NewPath()}, "A notification for / was ignored"},
	} {
		d := device(t, mappings)
		d.Unreadable = c.unreadable
		var out MappingResult
		if Map(noon, d, nodes(t, c.values), MappingState{}, &out); len(out.Alarms) != 1 || !strings.HasPrefix(out.Alarms[0].Text, c.want) {
			t.Errorf("%+v, want %s", out.Alarms, c.want)
		}
	}
}
