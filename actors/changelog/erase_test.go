package changelog

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

func TestAnErasureKeepsTheCursorsOfOtherChanges(t *testing.T) {
	const device = 7
	until := time.UnixMilli(1_700_000_000_000)
	before := until.Add(-time.Millisecond)
	var w Writer
	w.Want("", AllKinds)
	subject := func(id ids.Object) *Subject {
		return &Subject{Log: &w, Device: id, Time: until.Add(time.Hour), Name: func() string { return "meter" }}
	}
	var b wire.Batch
	logEvent := func(id ids.Object, at time.Time, text string) {
		subject(id).LogEvent(&b, Created, series.Key{Device: id, Time: at.UnixMilli()}, &series.Event{Report: series.Report{Text: text}})
	}
	logAlarm := func(action Action, status series.Status, kind string) {
		a := series.Alarm{Report: series.Report{Type: kind, Text: "text"}, Severity: series.Major, Status: status, Time: before.UnixMilli()}
		subject(device).LogAlarm(&b, action, &a)
	}
	logEvent(device, before, "erased")
	logEvent(device+1, before, "of another device")
	logEvent(device, until, "at the cut-off")
	logAlarm(Created, series.Active, "ended")
	logAlarm(Updated, series.Cleared, "ended")
	logAlarm(Created, series.Active, "open")
	path := lwm2m.NewPath(3303, 0, 5700)
	subject(device).LogValues(&b, &ValueSet{Values: []Value{{path, lwm2m.Integer(1), before}, {path, lwm2m.Integer(2), until}}})
	w.MakeRows(&b, until, nil)
	store := new(storetest.Store)
	store.Apply(0, &b)

	erasure := Erasure{Device: device, Until: until, Survives: func(c *Change) (bool, error) {
		_, a, err := ParseAlarm(c)
		return a.Type == "open", err
	}}
	erase := func() (writes int) {
		var b wire.Batch
		err := wire.EachRecord(store, 0, wire.ClassChange, nil, func(key, value []byte) error { return erasure.Apply(key, value, &b) })
		if err != nil {
			t.Fatal(err)
		}
		store.Apply(0, &b)
		return b.Len()
	}
	if first, second := erase(), erase(); first != 1 || second != 0 {
		t.Errorf("the erasure wrote %d rows, and its repetition %d", first, second)
	}
	page, err := Log{State: store}.Read(Query{After: Cursor{Number: NumberAt(until)}, Kinds: AllKinds, Entries: 100, Bytes: 1 << 20})
	var got []string
	for _, e := range page.Entries {
		got = append(got, fmt.Sprint(e.Cursor.Place, " ", contentOfChange(&e.Change)))
	}
	want := []string{"2 of another device", "3 at the cut-off", "5 ended:", "6 open:text", "7 2 at 1700000000000"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("read %q, %v", got, err)
	}
}

func contentOfChange(c *Change) (text string) {
	switch c.Kind {
	case Events:
		_, _, e, _ := ParseEvent(c)
		return e.Text
	case Alarms:
		_, a, _ := ParseAlarm(c)
		return a.Type + ":" + a.Text
	}
	set, _ := ParseValues(c)
	for _, v := range set.Values {
		text += fmt.Sprint(v.Value.Int(), " at ", v.Time.UnixMilli())
	}
	return text
}
