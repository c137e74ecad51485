package rollout

import "testing"

func TestFiltersInWords(t *testing.T) {
	for typed, want := range map[string]string{
		"-battery:<20":     "whose battery level is not below 20 %",
		"hw:A,B fw:>=1.2":  "whose hardware is A or B, and whose firmware is at least 1.2",
		"-battery:<10,>90": "whose battery level is neither below 10 % nor above 90 %",
		"hw:A*":            "that match “hw:A*”",
		"hw:A seen:>2d":    "that match “hw:A seen:>2d”",
		"hw:A battery:x":   "that match “hw:A battery:x”",
	} {
		if got := DescribeFilter(typed); got != "the devices "+want {
			t.Errorf("%s: %q, want %q", typed, got, want)
		}
	}
}

func TestUnmetRequirementsInWords(t *testing.T) {
	for term, want := range map[string]string{
		"battery:>=20":     "requirement that its battery level is at least 20 %.",
		"-battery:<20":     "requirements, because its battery level is below 20 %.",
		"-battery:<10,>90": "requirements, because its battery level is below 10 % or above 90 %.",
		"-state:lost":      "requirement “-state:lost”.",
	} {
		got := describeUnmet(term)
		if got != "The device does not meet the "+want {
			t.Errorf("%s: %q, want %q", term, got, want)
		}
	}
}
