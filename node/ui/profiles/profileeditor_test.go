package profiles

import (
	"net/url"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/node/ui/web"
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
		if _, err := e.values(); (err != nil) != c.refused || err != nil && !strings.Contains(web.FirstFieldError(web.AsError(err)).Reason, "range") {
			t.Errorf("%+v: %v", c, err)
		}
	}
	e := profileEditor{definitions: model.Core()}
	if row := e.set(lwm2m.NewPath(3, 0, 9), "", "101"); row.Range != "0-100" {
		t.Errorf("the battery level has the range %q", row.Range)
	}
}

func TestAnAddedSettingBecomesARowOfThePostedForm(t *testing.T) {
	form := url.Values{"resource": {"/1/0/1"}, "value": {"soon"}}
	for range 2 { // the action and the page both read the form
		e := profileEditor{definitions: model.Core()}
		e.readForm(form)
		_, err := e.values()
		if err == nil || web.FirstFieldError(web.AsError(err)).Field != "value/1/0/1" || len(e.Rows) != 1 {
			t.Fatalf("the rows are %+v, and the error is %v", e.Rows, err)
		}
	}
	if form.Has("resource") || form.Get("chosen") != "/1/0/1" {
		t.Errorf("the form would be refilled with %v", form)
	}
}
