package ui

import "testing"

func TestMessageFilter(t *testing.T) {
	row := messageRow{What: "Read", About: "/3303/0/5700", Answer: "4.04 Not Found"}
	for filter, want := range map[string]bool{
		"": true, "READ": true, "4.04": true, "/3303": true, "/3303/0/": true, "/3303/0/5700 found": true,
		"/3": false, "/0": false, "read 2.05": false,
	} {
		if row.matches(filter) != want {
			t.Errorf("%q: want %v", filter, want)
		}
	}
}

func TestNearMiss(t *testing.T) {
	for _, c := range []struct {
		a, b string
		want bool
	}{
		{"devkit7", "devkit-07", true}, {"DevKit_07 ", "devkit-07", true}, {"490154203237518", "urn:imei:490154203237518", true},
		{"devkit-07", "devkit-07", false}, {"devkit-08", "devkit-07", false}, {"m-101", "m-11", false}, {"", "-", false},
	} {
		if nearMiss(c.a, c.b) != c.want {
			t.Errorf("%+v", c)
		}
	}
}
