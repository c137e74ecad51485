package objects

import (
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/ui/web/words"
)

// The last field is the spare one. Unless another is emptied, instances that were never read stay.
func TestEmptiedFieldRemovesItsInstance(t *testing.T) {
	for want, typed := range map[string]map[string]string{
		`write /11/0/7 {"0":1}`:       {"0": "1"},
		`write /11/0/7 {"0":1,"9":2}`: {"0": "1", "9": "2", "10": ""},
		`write -r /11/0/7 {"0":1}`:    {"0": "1", "9": "", "10": ""},
		`write -r /11/0/7 {"1":3}`:    {"0": "", "1": "3"},
	} {
		if got, err := writeCommand(lwm2m.NewPath(11, 0, 7), "Integer", typed, words.Clock{}); got != want || err != nil {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}

func TestThePeriodsOfAnObservationTakeDurations(t *testing.T) {
	for text, want := range map[string]string{"": "", "0": "0", "60": "60", "2 hours": "7200", "soon": "", "-1": "", "1.5": "", "1&gt=2": ""} {
		got, err := attributeValue(text, true)
		if got != want || (err != nil) != (want == "" && text != "") {
			t.Errorf("%q gives %q, %v", text, got, err)
		}
	}
	if _, err := attributeValue("2 hours", false); err == nil {
		t.Error("a duration is accepted as a threshold")
	}
	for _, field := range notificationForm("Battery", "/3/0/9", "", false).Fields[:2] {
		if field.Kind != "text" {
			t.Errorf("%s is an input of the type %s", field.Name, field.Kind)
		}
	}
}
