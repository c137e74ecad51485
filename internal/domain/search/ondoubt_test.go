package search

import (
	"testing"
	"time"
)

func TestActionSparesWhatAnExclusionMayCover(t *testing.T) {
	unread := Device{Endpoint: "new", Battery: -1}
	known := Device{Endpoint: "old", Hardware: "M100", Firmware: "1.0", Battery: 80}
	for _, c := range []struct {
		filter string
		device *Device
		listed bool
		doubt  string
	}{
		{"-hw:M200", &unread, true, "-hw:M200"},
		{"-hw:M200", &known, true, ""},
		{"-hw:M100", &known, false, ""},
		{"-hw:M200 -cell:7", &known, true, "-cell:7"},
		{"new -battery:<20", &unread, true, "-battery:<20"},
		{"-/3303/0/5700:>5", &unread, true, "-/3303/0/5700:>5"},
		{"old -hw:M200", &unread, false, ""},
		{"hw:M100", &unread, false, ""},
		{"-hw:*", &unread, true, ""},
		{"fw:?4.2", &unread, true, ""},
		{"-type:meter", &unread, true, ""},
	} {
		list, err := ParseStrict(c.filter)
		if err != nil {
			t.Fatal(err)
		}
		action := list.ForAction(false)
		only := list
		only.OnDoubt = OnlyUnknown
		isSpared := c.doubt != ""
		matches := func(s Search) bool { return s.Match(c.device, nil, time.Time{}) }
		got := [...]bool{matches(list), matches(list.ForAction(true)), matches(action), matches(only)}
		if want := [...]bool{c.listed, c.listed, c.listed && !isSpared, isSpared}; got != want {
			t.Errorf("%s for %s: the matches are %v, want %v", c.filter, c.device.Endpoint, got, want)
		}
		if doubt := action.FirstDoubt(c.device, nil, time.Time{}); doubt != c.doubt || isSpared && !action.MaySpare() {
			t.Errorf("%s for %s: the doubt is %q", c.filter, c.device.Endpoint, doubt)
		}
	}
}
