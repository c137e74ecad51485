package search

import (
	"encoding/json"
	"reflect"
	"testing"
)

func expectJSON[T any](t *testing.T, value T, golden string) {
	t.Helper()
	written, err := json.Marshal(value)
	if err != nil || string(written) != golden {
		t.Errorf("got %s, want %s: %v", written, golden, err)
	}
	var read T
	err = json.Unmarshal([]byte(golden), &read)
	if err != nil || !reflect.DeepEqual(read, value) {
		t.Errorf("%s is read as %+v: %v", golden, read, err)
	}
}

// TestFormatOfSelections has the examples of docs/formats/selections.md.
func TestFormatOfSelections(t *testing.T) {
	bound := Selection{
		Text: "group:Harbour pump-1", Devices: map[string]bool{"pump-1": true},
		Groups: BoundGroups{"Harbour": {{ID: 4711, Created: 1790000000000, Name: "Alder/Harbour"}}},
	}
	expectJSON(t, Selections{bound}, `[{"text":"group:Harbour pump-1",`+
		`"groups":{"Harbour":[{"id":"4711","created":1790000000000,"name":"Alder/Harbour"}]},"devices":{"pump-1":true}}]`)
	expectJSON(t, Selection{Text: "group:Gone", Groups: BoundGroups{"Gone": {}}}, `{"text":"group:Gone","groups":{"Gone":[]}}`)
	expectJSON(t, Predecessors{{302, "water-2", "SN2"}, {301, "water-1", ""}},
		`[{"id":"302","endpoint":"water-2","serial":"SN2"},{"id":"301","endpoint":"water-1"}]`)
	expectJSON(t, bound.Search().Evaluation, `{"isStored":true,"exact":["pump-1"]}`)
}
