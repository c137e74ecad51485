package deviceview

import "testing"

func TestMessageFilter(t *testing.T) {
	row := MessageRow{What: "Read", About: "/3303/0/5700", Answer: "4.04 Not Found"}
	for filter, want := range map[string]bool{
		"": true, "READ": true, "4.04": true, "/3303": true, "/3303/0/": true, "/3303/0/5700 found": true,
		"/3": false, "/0": false, "read 2.05": false,
	} {
		if row.Matches(filter) != want {
			t.Errorf("%q: want %v", filter, want)
		}
	}
}
