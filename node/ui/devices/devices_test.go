package devices

import (
	"strings"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func parsed(t *testing.T, typed string) search.Search {
	t.Helper()
	s, err := search.Parse(typed)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestSentenceOfAList(t *testing.T) {
	for _, tc := range []struct {
		typed, want string
		total       int64
		by          map[string]int64
	}{
		{"", "All 102\u202f418 devices are on time", 102_418, map[string]int64{"asleep": 102_400, "awake": 18}},
		{"", "3 devices, 1 of them never seen", 3, map[string]int64{"asleep": 2, "neverSeen": 1}},
		{"", "3 devices, none of them late", 3, map[string]int64{"asleep": 2, "suspended": 1}},
		{"", "1 device", 1, map[string]int64{"awake": 1}},
		{"", "1 device, and it is lost", 1, map[string]int64{"lost": 1}},
		{"group:Gaarden", "1846 devices in Gaarden, 414 of them late", 1846, map[string]int64{"late": 414, "asleep": 1400}},
		{"group:Gaarden,Mitte", "1846 devices, 414 of them late, 3 lost", 1846, map[string]int64{"late": 414, "lost": 3}},
		{"state:late group:Gaarden", "414 devices late in Gaarden", 414, map[string]int64{"late": 414}},
		{"-state:late,lost", "5 devices not late or lost", 5, nil},
		{"state:late", "No matching devices", 0, nil},
	} {
		if got := deviceListHeadline(parsed(t, tc.typed), api.FoundCount{Total: tc.total, Exact: true}, map[string]map[string]int64{"state": tc.by}); got != tc.want {
			t.Errorf("%q, %d: %q, want %q", tc.typed, tc.total, got, tc.want)
		}
	}
}

func TestTabs(t *testing.T) {
	all := api.Census{Total: 9, By: map[string]map[string]int64{"state": {"late": 2, "asleep": 7}}}
	var got []string
	for _, tab := range stateTabs(parsed(t, "state:lost kiel sort:name"), all, 0) {
		line := tab.Name + " " + tab.Count + " " + tab.Address
		if tab.Here {
			line = "*" + line
		}
		got = append(got, line)
	}
	want := "All 9 /ui/devices?q=kiel+sort%3Aname\nLate 2 /ui/devices?q=kiel+state%3Alate+sort%3Aname\n*Lost 0 /ui/devices?q=kiel+state%3Alost+sort%3Aname\nAwake 0 /ui/devices?q=kiel+state%3Aawake+sort%3Aname\nAsleep 7 /ui/devices?q=kiel+state%3Aasleep+sort%3Aname"
	if s := strings.Join(got, "\n"); s != want {
		t.Errorf("%s\nwant\n%s", s, want)
	}
}

func TestWhatLateOnesShare(t *testing.T) {
	by := func(cell map[string]int64) map[string]map[string]int64 {
		return map[string]map[string]int64{"cell": cell}
	}
	all := api.Census{Total: 1846, By: by(map[string]int64{"4711": 420, "4712": 1426})}
	bad := api.Census{Total: 414, By: by(map[string]int64{"4711": 412, "4712": 2})}
	s := findCommonTrait(parsed(t, "state:late"), "late", bad, all)
	if s == nil || s.Many != "412 of the 414 late devices" || s.Value != "4711" || s.Address != "/ui/devices?q=state%3Alate+cell%3A4711" {
		t.Errorf("%+v", s)
	}
	common := api.Census{Total: 414, By: by(map[string]int64{"4712": 400})} // as nearly all have
	if s := findCommonTrait(parsed(t, "state:late"), "late", common, all); s != nil {
		t.Errorf("%+v", s)
	}
}
