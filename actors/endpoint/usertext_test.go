package endpoint

import (
	"testing"

	"dormouse/actors/command"
	"dormouse/actors/operations"
)

func TestTextsOfUsersDecideNothing(t *testing.T) {
	for op, want := range map[*operations.Operation]bool{
		{Extra: afterExtra}:                            true,
		{Extra: afterExtra, Creator: "acme/ann"}:       false,
		{Extra: `{"description":"` + afterMark + `"}`}: false,
		{Extra: `{"note":{"` + afterMark + `":{}}}`}:   false,
	} {
		if isAfter(op) != want {
			t.Errorf("%s of %q: want %t", op.Extra, op.Creator, want)
		}
	}
	for name, want := range map[string]bool{"": false, "meter": false, "LWM2M Acme meter": false, "LWM2M test bench": true, "Cellar": true} {
		if isChosenName(name, "meter") != want {
			t.Errorf("%q: want %t", name, want)
		}
	}
	for text, want := range map[string]bool{"read /3\nfwupdate meter;2.0;coap://h/a": true, "write /3/0/15 fwupdate": false} {
		if command.UpdatesFirmware(text) != want {
			t.Errorf("%q: want %t", text, want)
		}
	}
}

func TestANestedPositionIsNoPosition(t *testing.T) {
	const nested = `"note":{"c8y_Position":{"lat":1,"lng":2}}`
	if got := (&Settings{Fragments: "{" + nested + "}"}).mappingFragments(); got != "" {
		t.Errorf("the template has %s", got)
	}
	r := newReporter(t, `{}`)
	r.trustClock()
	r.command("fragments", "{"+nested+"}")
	r.send("/6/0/0=0 /6/0/1=0 /6/0/5=-10")
	r.send("/6/0/0=50 /6/0/1=5 /6/0/5=-500") // an old fix counts only for a device without a position
	r.want("fragments", `{"enableResourceLevelTimestamp":true,`+nested+`,"c8y_Position":{"lat":50,"lng":5}}`)
}
