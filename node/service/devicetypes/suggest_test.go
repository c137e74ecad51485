package devicetypes

import "testing"

func TestUnit(t *testing.T) {
	for units, want := range map[string]string{
		"Cel": "Cel", " m3/s ": "m3/s", "/100": "%", "% RH": "% RH", "": "", "N/A": "",
		`Defined by "Units" resource.`: "", "Defined by “Units” resource": "", "See 5701": "", "as the maker sets it": "",
	} {
		if got := SuggestUnit(units); got != want {
			t.Errorf("Unit(%q) = %q, want %q", units, got, want)
		}
	}
}

func TestNames(t *testing.T) {
	if fragment, series := SuggestNames(3342, "On/Off switch.", 7, " – "); fragment != "OnOffSwitch" || series != "Resource7" {
		t.Errorf("%s.%s", fragment, series)
	}
}
