package alarmrule

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/series"
	"dormouse/internal/domain/checkin"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
	"dormouse/internal/domain/search"
)

// subject checks in hourly, was heard at noon, and lists two temperatures.
type subject struct {
	Device
	fragments string
	values    []Value
}

var noon = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)

func (subject) Objects() []link.Object {
	return []link.Object{{Path: lwm2m.NewPath(3303, 0)}, {Path: lwm2m.NewPath(3303, 1)}}
}
func (s subject) ManagedObject() (_, _ []byte)    { return []byte("meter"), []byte(s.fragments) }
func (subject) ID() ids.Object                    { return 1 }
func (subject) Predecessors() search.Predecessors { return nil }
func (s subject) LastValues(uint16) []Value       { return s.values }
func (subject) Rhythm() checkin.Facts             { return checkin.Facts{Last: noon, Lifetime: time.Hour} }

func ruleWith(t *testing.T, members string) *Rule {
	d, err := parseText(`{"name":"a","levels":[{"severity":"MAJOR","above":{"field":"warm","default":8}}],` + members + `}`)
	if err != nil {
		t.Fatal(err)
	}
	return NewRule(d, noon)
}

func TestBlindness(t *testing.T) {
	value := func(instance uint16, v lwm2m.Value, age time.Duration) Value {
		return Value{Path: lwm2m.NewPath(3303, instance, 5700), Value: v, Time: reading.Time{Arrival: noon.Add(-age).UnixNano()}}
	}
	one := lwm2m.Float(1)
	fresh := value(0, one, 3*time.Hour)
	for i, c := range []struct {
		subject
		observed bool
		want     Blindness
	}{
		{subject{}, true, NoValue},
		{subject{values: []Value{fresh}}, false, ""},
		{subject{values: []Value{fresh, value(1, one, 4*time.Hour)}}, false, Stale},
		{subject{values: []Value{fresh, value(1, one, 4*time.Hour)}}, true, ""},
		{subject{values: []Value{fresh, value(7, one, 4*time.Hour)}}, false, ""}, // that instance is gone
		{subject{values: []Value{value(0, lwm2m.String("n/a"), 0)}}, true, NoNumber},
		{subject{values: []Value{fresh}, fragments: `{"warm":"7,5"}`}, true, NoLimit},
		{subject{values: []Value{fresh, {Path: lwm2m.NewPath(3303, 0, 5701), Value: lwm2m.String("degF")}}}, true, ""},
		{subject{values: []Value{fresh, {Path: lwm2m.NewPath(3303, 0, 5701), Value: lwm2m.String("l")}}}, true, OtherUnit},
	} {
		r := ruleWith(t, `"path":"/3303/*/5700"`)
		r.LabelOf = func(lwm2m.Path) Label { return Label{Unit: "Cel"} }
		if got, _ := r.BlindFor(c.subject, noon, func(lwm2m.Path) bool { return c.observed }); got != c.want {
			t.Errorf("case %d: %q, want %q", i, got, c.want)
		}
	}
}

func TestAWrongClockMakesARuleBlind(t *testing.T) {
	const plain, lasting = `"levels":[{"severity":"MAJOR","above":30}]`, `"levels":[{"severity":"MAJOR","above":30,"for":"1h"}]`
	for _, c := range []struct {
		members string
		value   Value
		want    Blindness
	}{
		{plain, Value{IsDisputed: true}, ClockBehind},
		{plain, Value{HasStoppedClock: true}, ""},
		{lasting, Value{}, ""},
		{lasting, Value{HasStoppedClock: true}, ClockStopped},
		{lasting + `,"hold":true`, Value{HasStoppedClock: true}, ""},
		{plain + `,"measure":"change"`, Value{HasStoppedClock: true}, ClockStopped},
	} {
		c.value.Path = lwm2m.NewPath(3303, 0, 5700)
		c.value.Value = lwm2m.Float(3)
		c.value.Arrival = noon.UnixNano()
		d, err := parseText(`{"name":"a","path":"/3303/*/5700",` + c.members + `}`)
		if err != nil {
			t.Fatal(err)
		}
		r := NewRule(d, noon)
		got, p := r.BlindFor(subject{values: []Value{c.value}}, noon, func(lwm2m.Path) bool { return true })
		if got != c.want || got != "" && !strings.Contains(r.Explain(got, p, subject{}), "clock") {
			t.Errorf("%s: %q, want %q", c.members, got, c.want)
		}
	}
}

func TestMarks(t *testing.T) {
	rules := NewSet(ruleWith(t, `"path":"/3303/1/5700","observe":"pmax=60"`), ruleWith(t, `"path":"/3303/1/5601","measure":"change"`),
		ruleWith(t, `"path":"/3303/*/5602","filter":"pump"`), ruleWith(t, `"path":"/3303/*/5603","observe":false`), ruleWith(t, `"path":"/3/0/9"`))
	want := []devicetype.Marked{{Object: 3303, Instances: []uint16{1}, Resources: []devicetype.MarkedResource{{ID: 5601, ForRule: true, Alone: true}, {ID: 5700, ForRule: true, Attributes: []query.Attribute{{Name: "pmax", Value: "60"}}}}}}
	if got := rules.Mark(nil, subject{}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}

func TestDistance(t *testing.T) {
	const degree = 111_195.08 // of a great circle, in metres
	corner := Area{Polygon: []Point{{0, 0}, {0, .02}, {.01, .02}, {.01, .01}, {.02, .01}, {.02, 0}}}
	dateLine := Area{Polygon: []Point{{59.9, 179.99}, {59.9, -179.99}, {60.1, -179.99}, {60.1, 179.99}, {59.9, 179.99}}}
	for _, c := range []struct {
		area Area
		at   Point
		want float64
	}{
		{Area{Point: &Point{54, 10}, Radius: 500}, Point{54, 10}, -500},
		{Area{Point: &Point{0, 179.5}, Radius: 500}, Point{0, -179.5}, degree - 500},
		{corner, Point{.01, .002}, -.002 * degree},
		{corner, Point{.013, .015}, .003 * degree},
		{corner, Point{-.003, -.004}, .005 * degree},
		{dateLine, Point{60, -180}, -.005 * degree},
		{dateLine, Point{60, -179.97}, .01 * degree},
	} {
		if got := c.area.Distance(c.at); math.Abs(got-c.want) > 0.1 || c.area.hasCrossingEdges() {
			t.Errorf("%v: %v m, want %.1f", c.at, got, c.want)
		}
	}
}

func TestReplayJoinsCoordinates(t *testing.T) {
	var history []Value
	for i, p := range []Point{{1, 1}, {2, 1}, {2, 2}, {3, 2}, {3, 3}, {4, 3}, {5, 3}} {
		history = append(history, Position(p, reading.Time{Arrival: int64(i)})...)
	}
	got := ""
	for _, v := range withoutHalves(history) {
		got += fmt.Sprint(v.Value.Float64())
	}
	if got != "1122334353" {
		t.Error(got)
	}
}

func TestFloodAlarm(t *testing.T) {
	r := ruleWith(t, `"path":"/3/0/9"`) // MAJOR
	seen := func(s series.Severity) *series.Alarm {
		return &series.Alarm{Report: series.Report{Text: "a"}, Severity: s, Status: series.Acknowledged}
	}
	for i, c := range []struct {
		Flood
		open    *series.Alarm
		want    Action
		changes bool
	}{
		{Flood{r, "a", false}, nil, Raise, true},
		{Flood{r, "a", false}, seen(series.Major), Refresh, false},
		{Flood{r, "b", false}, seen(series.Major), Refresh, true},
		{Flood{r, "b", true}, seen(series.Major), Raise, true},
		{Flood{r, "a", false}, seen(series.Minor), Raise, true},
		{Flood{r, "a", false}, seen(series.Critical), Lower, true},
		{Flood{}, seen(series.Major), Clear, true},
	} {
		if got, changes := c.Change(noon, "a", c.open); got.Action != c.want || changes != c.changes {
			t.Errorf("case %d: %+v, %v", i, got, changes)
		}
	}
}

// unalarmed is a subject without an open alarm.
type unalarmed struct{ subject }

func (unalarmed) HasOpenAlarm(string) bool { return false }
func (unalarmed) UnderMaintenance() bool   { return false }

func TestNoRunLeadsAcrossAGap(t *testing.T) {
	for _, level := range []string{`"times":3`, `"for":"2h"`} {
		for _, gap := range []bool{false, true} {
			d, err := parseText(`{"name":"a","path":"/3303/0/5700","levels":[{"severity":"MAJOR","above":8,` + level + `}]}`)
			if err != nil {
				t.Fatal(err)
			}
			var values []Value
			for i := range 3 {
				at := reading.Time{Stamp: noon.Add(time.Duration(i-3) * time.Hour).UnixNano(), Arrival: noon.UnixNano()}
				values = append(values, Value{Path: lwm2m.NewPath(3303, 0, 5700), Value: lwm2m.Float(9), Time: at, AfterGap: gap && i == 2})
			}
			j := Judge{Device: unalarmed{}, State: new(State), Now: noon}
			if j.Readings(NewRule(d, noon), values); len(j.Changes) > 0 == gap {
				t.Errorf("%s, with a gap %t: %v", level, gap, j.Changes)
			}
		}
	}
}
