package provision

import "testing"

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
	if _, err := change("+491701234567", Rules{LacksWaking: true}); err == nil {
		t.Error("a number is accepted before the upgrade is finalized")
	}
}
