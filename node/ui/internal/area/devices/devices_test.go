package ui

import (
	"strings"
	"testing"
	"time"

	filter "dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func parsed(t *testing.T, typed string) filter.Search {
	t.Helper()
	s, err := filter.Parse(typed)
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
		if got := deviceListHeadline(parsed(t, tc.typed), backend.FoundCount{Total: tc.total, Exact: true}, map[string]map[string]int64{"state": tc.by}); got != tc.want {
			t.Errorf("%q, %d: %q, want %q", tc.typed, tc.total, got, tc.want)
		}
	}
}

func TestWrongWordsAreMarked(t *testing.T) {
	const typed = "kiel batery:<10  state:lat colour:red"
	f := newFilterField(typed, parsed(t, typed).Unknown)
	var text, marked, instead []string
	for _, p := range f.Parts {
		text = append(text, p.Text)
		if p.Wrong {
			marked = append(marked, p.Text)
		}
	}
	for _, w := range f.Wrong {
		instead = append(instead, w.Instead)
	}
	if strings.Join(text, "") != typed || strings.Join(marked, "|") != "batery:<10|state:lat" || strings.Join(instead, "|") != "battery:<10|state:late" {
		t.Errorf("%q, marked %q, instead %q", text, marked, instead)
	}
}

func TestTabs(t *testing.T) {
	all := backend.Census{Total: 9, By: map[string]map[string]int64{"state": {"late": 2, "asleep": 7}}}
	var got []string
	for _, tab := range stateTabs(parsed(t, "state:lost kiel sort:name"), all) {
		line := tab.Name + " " + tab.Count + " " + tab.Address
		if tab.Here {
			line = "*" + line
		}
		got = append(got, line)
	}
	want := "All 9 /ui/devices?q=kiel+sort%3Aname\nLate 2 /ui/devices?q=kiel+state%3Alate+sort%3Aname\n*Lost 0 /ui/devices?q=kiel+state%3Alost+sort%3Aname\nAsleep 7 /ui/devices?q=kiel+state%3Aasleep+sort%3Aname"
	if s := strings.Join(got, "\n"); s != want {
		t.Errorf("%s\nwant\n%s", s, want)
	}
}

func TestWhatLateOnesShare(t *testing.T) {
	by := func(cell map[string]int64) map[string]map[string]int64 {
		return map[string]map[string]int64{"cell": cell}
	}
	all := backend.Census{Total: 1846, By: by(map[string]int64{"4711": 420, "4712": 1426})}
	bad := backend.Census{Total: 414, By: by(map[string]int64{"4711": 412, "4712": 2})}
	s := findCommonTrait(parsed(t, "state:late"), "late", bad, all)
	if s == nil || s.Many != "412 of the 414 late devices" || s.Value != "4711" || s.Address != "/ui/devices?q=state%3Alate+cell%3A4711" {
		t.Errorf("%+v", s)
	}
	common := backend.Census{Total: 414, By: by(map[string]int64{"4712": 400})} // as nearly all have
	if s := findCommonTrait(parsed(t, "state:late"), "late", common, all); s != nil {
		t.Errorf("%+v", s)
	}
}

func TestStripOfHours(t *testing.T) {
	now := time.Date(2026, 12, 18, 14, 14, 0, 0, time.UTC)
	d := backend.FoundDevice{State: "late", Since: now.Add(-10 * time.Hour), Hours: "010001000100000000000000"}
	s := newCheckInStrip(&d, now)
	if s.Means != "The device sent messages in 3 of the last 24 hours" || !strings.HasPrefix(s.Heard, "M5 0h4v12h-4zM25 0") || s.Missed != "M65.75 .75h2.5v10.5h-2.5z" || s.Next != "" || strings.Contains(s.Silent, "M65 ") {
		t.Errorf("%+v", s)
	}
	d = backend.FoundDevice{State: "asleep", Next: now.Add(51 * time.Minute), Hours: strings.Repeat("1", 24)}
	if s := newCheckInStrip(&d, now); s.Next != "M127.5 .5h3v11h-3z" || s.Silent != "" || s.Missed != "" {
		t.Errorf("%+v", s)
	}
	if s := newCheckInStrip(&backend.FoundDevice{State: "neverSeen"}, now); s != (checkInStrip{}) {
		t.Errorf("%+v", s)
	}
}

func TestRhythmInWords(t *testing.T) {
	c := words.Clock{Now: time.Date(2026, 12, 18, 14, 14, 0, 0, time.UTC)}
	at := c.Now.Add(18 * time.Minute)
	for state, want := range map[string]string{"asleep": "next about 14:32", "awake": "for another in 18 min", "late": "since 14:32, in 18 min", "lost": "last heard 14:32", "neverSeen": "registered 14:32", "suspended": "since 14:32"} {
		r := newStateCell(&backend.FoundDevice{State: state, Since: at, Next: at, AwakeUntil: at, LastContact: at}, c)
		text := ""
		for _, p := range r.Says {
			time := p.At.Text
			if p.As != asTime {
				time = p.At.Since
			}
			text += p.Before + time + p.After
		}
		if text != want || r.State.Word == "" {
			t.Errorf("%s: %q, want %q", state, text, want)
		}
	}
}

func TestCompletions(t *testing.T) {
	all := backend.Census{By: map[string]map[string]int64{"state": {"late": 2, "neverSeen": 7}, "cell": {"262-01-4711": 3}, "group": {"Hall 7": 1}}}
	var got []string
	for _, c := range filterSuggestions(parsed(t, "kiel state:late"), all) {
		got = append(got, c.Value+" "+c.Name)
	}
	if want := "kiel state:late cell:262-01-4711 3 devices|kiel state:late group:\"Hall 7\" 1 device"; strings.Join(got, "|") != want {
		t.Errorf("%q", got)
	}
	if got := filterSuggestions(parsed(t, ""), all); len(got) != 4 || got[0].Value != "state:neverSeen" {
		t.Errorf("%+v", got)
	}
}
