package profiles

import (
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

func TestTheEditorRefusesANumberOutsideItsRange(t *testing.T) {
	for _, c := range []struct {
		dataType, limits, text string
		refused                bool
	}{
		{"Integer", "0..100", "100", false}, {"Integer", "0-100", "101", true}, {"Integer", "-40..85", "-41", true},
		{"Float", "0.1..0.3", "0.1", false}, {"Float", "0.1..0.3", "1e-7", true}, {"Integer", "8 bit", "300", false}, {"String", "0..3", "70", false},
		{"Unsigned Integer", "0..18446744073709551614", "18446744073709551615", true},
	} {
		e := profileEditor{Rows: []profileRow{{Type: c.dataType, Range: c.limits, Text: c.text, Chosen: true}}}
		if _, err := e.values(); (err != nil) != c.refused || strings.Contains(e.Rows[0].Problem, "range") != c.refused {
			t.Errorf("%+v: %v, %s", c, err, e.Rows[0].Problem)
		}
	}
	e := profileEditor{definitions: model.Core()}
	if row := e.set(lwm2m.NewPath(3, 0, 9), "", "101"); row.Range != "0-100" {
		t.Errorf("the battery level has the range %q", row.Range)
	}
}
