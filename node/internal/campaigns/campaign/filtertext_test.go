package campaign

import "testing"

func TestFiltersInWords(t *testing.T) {
	for typed, want := range map[string]string{
		"-battery:<20":    "whose battery level is not below 20 %",
		"hw:A,B fw:>=1.2": "whose hardware is A or B, and whose firmware is at least 1.2",
		"hw:A*":           "that match “hw:A*”",
		"hw:A seen:>2d":   "that match “hw:A seen:>2d”",
		"hw:A battery:x":  "that match “hw:A battery:x”",
	} {
		if got := DescribeFilter(typed); got != "the devices "+want {
			t.Errorf("%s: %q, want %q", typed, got, want)
		}
	}
}
