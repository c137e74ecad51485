package platform

import (
	"encoding/json"
	"reflect"
	"testing"
)

func decodeAs[T any](t *testing.T, text []byte) (v T) {
	t.Helper()
	err := json.Unmarshal(text, &v)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

// checkFields checks that T has a field for everything that a hand-written encoder wrote, except for the fragment "mine".
func checkFields[T any](t *testing.T, text []byte) T {
	t.Helper()
	v := decodeAs[T](t, text)
	others := decodeAs[Members](t, text)
	for field, value := range reflect.ValueOf(v).Fields() {
		if !value.IsZero() {
			delete(others, jsonName(field))
		}
	}
	if len(others) != 1 || others["mine"] == nil {
		t.Errorf("%T does not read %s", v, Encode(others))
	}
	return v
}

func TestStructsAgreeWithTheEncoders(t *testing.T) {
	mine := fragments(t, `{"mine":{"a":1}}`)
	object := ManagedObject{ID: 1, Type: "t", Name: "n", Owner: "o", Created: at, Updated: at, Fragments: mine}
	object.References[ChildAssets] = []Reference{{2, "room"}}
	m := checkFields[ManagedObjectJSON](t, AppendManagedObject(nil, &object, base))
	if child := m.ChildAssets.References[0].Object; child.ID != "2" || child.Name != "room" {
		t.Errorf("child %+v", child)
	}
	checkFields[OperationJSON](t, AppendOperation(nil, &Operation{
		ID: 1, Device: 2, DeviceName: "n", Status: Failed, Created: at, Updated: at, Creator: "c", Text: "read /3", Result: "r",
		Results: json.RawMessage(`[{"line":"read /3"}]`), Failure: "f", FailureCode: "c", Hidden: true, Retry: true,
		Waiting: &Waiting{Reason: WaitsForTurn}, Fragments: mine,
	}, base))

	// What the structs write again is accepted as the same record.
	alarm := Alarm{ID: "1", Source: 2, Name: "n", Type: "t", Text: "x", Severity: 1, Status: 1, Time: at, First: at, Count: 2, Created: at, Updated: at, Other: mine}
	a, err := ParseAlarm(Encode(checkFields[AlarmJSON](t, AppendAlarm(nil, &alarm, base))))
	if err != nil || a.Source != 2 || a.Severity != 1 || !a.Time.Equal(at) || !reflect.DeepEqual(a.Other, mine) {
		t.Errorf("alarm %+v, %v", a, err)
	}
	event := Event{ID: "1", Source: 2, Name: "n", Type: "t", Text: "x", Time: at, Created: at, Updated: at, Other: mine}
	e, err := ParseNewEvent(Encode(checkFields[EventJSON](t, AppendEvent(nil, &event, base))))
	if err != nil || !reflect.DeepEqual(e, Event{Source: 2, Type: "t", Text: "x", Time: at, Other: mine}) {
		t.Errorf("event %+v, %v", e, err)
	}
	measurement := Measurement{ID: "1", Source: 2, Type: "t", Time: at, Other: mine}
	got, err := ParseMeasurement(Encode(checkFields[MeasurementJSON](t, AppendMeasurement(nil, &measurement, base))))
	if err != nil || got.Source != 2 || !got.Time.Equal(at) || !reflect.DeepEqual(got.Other, mine) {
		t.Errorf("measurement %+v, %v", got, err)
	}
}

func TestMembers(t *testing.T) {
	for want, change := range map[string]ObjectChangeJSON{
		`{}`:                             {},
		`{"name":""}`:                    {Name: new("")},
		`{"c8y_Notes":null,"name":null}`: {Members: Members{"c8y_Notes": nil, "name": json.RawMessage("null")}},
		`{"name":"a&b","x":1}`:           {Name: new("a&b"), Members: Members{"name": Encode("old"), "x": Encode(1)}},
	} {
		if got := string(Encode(change)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	a := decodeAs[AlarmJSON](t, []byte(`{"status":"ACTIVE","Status":"mine","count":"many"}`))
	if a.Status != "ACTIVE" || a.Count != 0 || string(a.Members["Status"]) != `"mine"` {
		t.Errorf("%+v", a)
	}
}

func TestPageFindsItsList(t *testing.T) {
	c := Collection{Name: "numbers", Self: "/here", Next: "/more", Prev: "/less", PageSize: 2, WithElements: true, TotalElements: 3, Items: []json.RawMessage{Encode(1), Encode(2)}}
	p := decodeAs[Page[int]](t, AppendCollection(nil, &c))
	if want := (Page[int]{[]int{1, 2}, "/here", "/more", "/less", PageStatistics{PageSize: 2, TotalElements: 3}}); !reflect.DeepEqual(p, want) {
		t.Errorf("%+v", p)
	}
	if json.Unmarshal([]byte(`{"a":[],"b":[]}`), &p) == nil {
		t.Error("a response with two lists was accepted")
	}
}
