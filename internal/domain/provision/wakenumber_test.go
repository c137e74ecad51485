package provision

import (
	"slices"
	"strings"
	"testing"
)

// needsExample reports whether the full template must have a value for a field. It has no wakeNumber, because a number
// that somebody forgets to replace would be called.
func needsExample(f *Field) bool { return f.Need < NeedX509 && f.Name != "wakeNumber" }

func TestWakeNumber(t *testing.T) {
	change := func(number string, rules Rules) (Device, error) {
		d, _, err := Device{Endpoint: "a", Mode: NoSec}.Change([]byte(`{"wakeNumber":"`+number+`"}`), rules)
		return d, err
	}
	d, err := change("+49 170-1234567", Rules{})
	if err != nil {
		t.Fatal(err)
	}
	if stored, err := ParseRecord(d.AppendRecord(nil)); err != nil || stored.WakeNumber != "+491701234567" {
		t.Errorf("the stored number is %q, %v", stored.WakeNumber, err)
	}
	for _, number := range []string{"12", "4.9E+11", "+49170,+49171", "49+170", "12345678901234567890123"} {
		if _, err := change(number, Rules{}); err == nil {
			t.Errorf("%q is accepted", number)
		}
	}
}

// A program that reads the exports of release 0.6.0 by position finds the remark in column 45, and the details after it.
func TestWakeNumberMovesNoColumnOfAnExport(t *testing.T) {
	details := Details{map[string]string{"a": "x"}, 54, 10}
	var columns DetailColumns
	columns.Include(details)
	header := string(columns.AppendHeader(nil))
	line := string(columns.AppendCSV(nil, Device{Endpoint: "m", Mode: NoSec, WakeNumber: "+491701234567"}, details))
	for text, want := range map[string][]string{
		header: {"keepFormerKey", "remark", "attr.a", "latitude", "longitude", "wakeNumber\r\n"},
		line:   {"", guardedRemark, "x", "54", "10", "'+491701234567\r\n"},
	} {
		if got := strings.Split(text, ";")[43:]; !slices.Equal(got, want) {
			t.Errorf("the cells from column 44 on are %q, want %q", got, want)
		}
	}
	if got := readFirst(t, header+line).WakeNumber; got != "+491701234567" {
		t.Errorf("the number is imported as %q", got)
	}
}
