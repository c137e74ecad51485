package lwm2m

import (
	"strings"
	"testing"
)

func TestEachSpellingHasOneUnit(t *testing.T) {
	for i, list := range spellings {
		for _, spelling := range strings.Fields(list) {
			if ParseUnit(spelling) != Unit(i) {
				t.Errorf("%q is listed for %v, but parsed as %v", spelling, Unit(i), ParseUnit(spelling))
			}
		}
	}
}

func TestOnlyAnotherUnitCorrectsALabel(t *testing.T) {
	for _, c := range []struct{ label, stated, want string }{
		{"C", "degF", "°F"}, {"C", "Degrees Fahrenheit", "°F"}, {"l", "m3", "m3"}, {"MWh", "mWh", "mWh"}, {"ml", "ML", "Ml"},
		{"C", "Cel", "C"}, {"C", "°C", "C"}, {"l", "L", "l"}, {"%", "% RH", "%"}, {"mbar", "hPa", "mbar"}, {"KWH", "kWh", "KWH"},
		{"C", "", "C"}, {"C", "ticks", "C"}, {"Grad", "Cel", "Grad"}, {"", "Cel", ""},
	} {
		got := ParseUnit(c.stated).Correct(c.label)
		if got != c.want {
			t.Errorf("%q, stated as %q: %q, want %q", c.label, c.stated, got, c.want)
		}
	}
}
