package searchindex

import (
	"reflect"
	"slices"
	"testing"

	"dormouse/node/service/geo"
)

func TestASavedRowLosesOnlyItsStatus(t *testing.T) {
	full := row{id: 1, created: 2, own: 3, shared: 4, position: geo.Point{Lat: -5, Lng: 6}, cut: true, isReplaced: true, hasAttributes: true, hasLine: true}
	for field, value := range reflect.ValueOf(full).Fields() {
		if value.IsZero() && field.Name != "status" {
			t.Errorf("the test does not set the field %s", field.Name)
		}
	}
	rows := []row{full, {id: 2, cut: true}, {id: 3, isReplaced: true}, {id: 4, hasAttributes: true}, {id: 5, hasLine: true}}
	saved, err := save(&Table{rows: rows}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if got := saved.load().rows; !slices.Equal(got, rows) {
		t.Errorf("loaded %+v, want %+v", got, rows)
	}
}
