package search

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
)

var now = time.Date(2026, 12, 21, 14, 0, 0, 0, time.UTC)

// place is that of a state.
func place(name string) int {
	i, _, _ := choose(name, States)
	return i
}

// fleet are devices by a letter each.
var fleet = map[string]Device{
	"a": {Name: "Lindenallee 14", Endpoint: "urn:imei:356938035643809", Serial: "SN-77001", Type: "c8y_lwm2m", Firmware: "4.2.0", Hardware: "M200",
		Cell: "262-01-4711", Node: "n1", State: place("late"), Heard: now.Add(-10 * time.Hour), Waiting: 3, Battery: 81, Groups: []ids.Object{7}},
	"b": {Name: "Werftstraße 201", Endpoint: "gw-kiel-02", Type: "gateway", Firmware: "v4.10", Hardware: "G1 Pro",
		Node: "n2", State: place("always-on"), Heard: now.Add(-time.Minute), Battery: -1, Alarms: 1<<1 | 1<<3, Groups: []ids.Object{8, 9}},
	"c": {Name: "Ärztehaus", Endpoint: "c", Type: "c8y_lwm2m", Firmware: "4.2.0-rc2", Node: "n2", State: place("neverSeen"), Battery: 4},
}

func TestSearch(t *testing.T) {
	groups := Groups{"Kiel": {7, 8}, `"Kiel Süd"`: {9}, "Kiel*": {7, 8, 9}}
	for typed, want := range map[string]string{
		"": "abc", "linden": "a", "14": "a", "allee": "", "3569": "a", "URN:imei:3569": "a", "urn:imei:3569,gw-kiel": "ab", "770": "a", "sn-77": "a", "kiel": "b", "WERFTSTRASSE": "",
		"werftstraße": "b", "ärzte": "c", "ÄRZTE": "c", `"Lindenallee 14"`: "a", `"allee 14"`: "", "lin 14": "a", "lin 15": "", "-lin": "bc", "--lin": "abc", "lin,ärzte": "ac", "-lin,ärzte": "b",
		"state:late": "a", "state:late,alwaysOn": "ab", "-state:late": "bc", "State:Always-On": "b", `state:"never seen"`: "c",
		"group:Kiel": "ab", `group:"Kiel Süd"`: "b", "group:Kiel*": "ab", "group:Rostock": "", "-group:Kiel": "c",
		"type:gateway": "b", "type:C8Y*": "ac", "type:c8y": "", "cell:262-01-4711": "a", "cell:*": "a", "-cell:*": "bc", "fw:*": "abc", "node:n2": "bc", "node:n1,n2": "abc", "hw:m200": "a", `hw:"G1 Pro"`: "b",
		"fw:<4.2": "c", "fw:>=4.2": "ab", "fw:>4.2": "b", "fw:>4.9": "b", "fw:4.2.0": "a", "fw:=4.2.0": "a", "fw:4.2*": "ac", "fw:<=4.2": "ac", "-fw:<4.10": "b",
		"battery:<10": "c", "battery:>=81%": "a", "battery:81": "a", "-battery:<10": "ab", "seen:>2h": "a", "seen:<2m": "b", "-seen:<1d": "c", "seen:>1w": "",
		"battery≥81": "a", "battery=>81": "a", "battery=<81": "ac", "battery<10": "c", "Battery>=81%": "a", "battery=81": "a", "-battery<10": "ab", "fw<4.2": "c", "state=late,alwaysOn": "ab", "state!=late": "bc", "CN=x": "", `"battery<10"`: "",
		"waiting:>0": "a", "waiting:0": "bc", "alarm:major": "b", "alarm:critical,Warning": "b", "alarm:minor": "", "-alarm:major": "ac",
		"state:late sort:name": "a", "sort:new": "abc", "state:late,": "a", ",": "abc", `""`: "abc", "state:late  type:gateway": "", "a:b": "", "'": "", "-": "",
	} {
		s, err := Parse(typed)
		if err != nil || len(s.Unknown) > 0 {
			t.Errorf("%s: %v, %v", typed, err, s.Unknown)
			continue
		}
		got := ""
		for _, name := range []string{"a", "b", "c"} {
			d := fleet[name]
			if s.Match(&d, groups, now) {
				got += name
			}
		}
		if got != want {
			t.Errorf("%s finds %q, want %q: %s", typed, got, want, s.String())
		}
	}
}

func TestOrders(t *testing.T) {
	for typed, want := range map[string]Order{"": Next, "sort:name": Name, "sort:New": New, "sort:name sort:next": Next, "sort:name,new": New} {
		if s, err := Parse(typed); err != nil || s.Order != want || len(s.Words) > 0 {
			t.Errorf("%s: %+v, %v", typed, s, err)
		}
	}
}

// TestUnknownWords are told, and change nothing.
func TestUnknownWords(t *testing.T) {
	for typed, suggest := range map[string]string{
		"batery:<10": "battery", "stat:late": "state", "statE:lat": "late", "state:sleep": "asleep", "state:aslep": "asleep", "gruop:x": "group", "firmware:4": "fw", "version:>4": "fw", "status:late": "state",
		"battery:low": "", "battery:": "", "battery:<": "", "fw:": "", "fw:<": "", "fw:<4*": "", "seen:2d": "", "seen:>2": "", "seen:>2y": "", "seen:>1h30m": ">90m", "seen:<2weeks": "<14d", "seen:>99999999999w": "", "seen:>-2d": "", "waiting:>x": "",
		"sort:batery": "battery", "sort:-batery": "-battery", "sort:/3/0": "", "sort:/3/0/x": "", "sort:--name": "", "sort:name*": "name", "sort:-": "", "sort:<name": "name",
		"batery<10": "battery", "firmware<4": "fw", "temperature>30": "", "<": "", "<30": "", "battery<": "",
		"sort:nam": "name", "alarm:mayor": "major", "alarm:>major": "", "type:<x": "", "state:late*": "", "node:>n1": "", "waiting:>0,x": "",
	} {
		s, err := Parse("lin " + typed + " 14")
		if err != nil || len(s.Unknown) != 1 || s.Unknown[0].Word != typed || s.Unknown[0].Suggest != suggest || s.Unknown[0].Text == "" || s.String() != "lin 14" {
			t.Errorf("%s: %q, %+v, %v", typed, s.String(), s.Unknown, err)
		}
	}
}

func TestBounds(t *testing.T) {
	for _, typed := range []string{strings.Repeat("x", MaxLength+1), strings.Repeat("x ", MaxWords+1), strings.Repeat("x,", MaxValues)} {
		if _, err := Parse(typed); !errors.Is(err, ErrBounds) {
			t.Errorf("%d bytes: %v", len(typed), err)
		}
	}
}

func TestVersions(t *testing.T) {
	ascending := []string{"", "0.9", "4.2a1", "4.2-beta", "4.2.beta2", "4.2-rc1", "4.2-rc2", "v4.2rc3", "4.2_RC4", "4.2 rc 5", "4.2", "4.2.1", "4.2a", "4.2+rc1", "4.10", "5", "2024.11.3", "20241103", "99999999999999999999999", "B12"}
	for i, a := range ascending {
		for j, b := range ascending {
			if got := compareVersions(a, b); (got < 0) != (i < j) || (got > 0) != (i > j) {
				t.Errorf("%q and %q: %d", a, b, got)
			}
		}
	}
	for _, same := range [][2]string{{"4.2", "4.2.0"}, {"v4.2", "4.2"}, {"4.02", "4.2"}, {"4.2 ", "4.2"}, {"R1A", "r1a"}} {
		if got := compareVersions(same[0], same[1]); got != 0 {
			t.Errorf("%q: %d", same, got)
		}
	}
}

func TestVersionsThatHaveNoOrder(t *testing.T) {
	for version, want := range map[string]string{
		"1.9": "<", "v1.9.9+2026": "<", "1.10": "", "1.11-rc1": ">", "1.10.0rc1": "<?", "1.10.0.M1": ">?",
		"7fa3b21": ">?", "2026-01-05": ">?", "meter_v1.9.0": "?", "abc123f": "?", "": "?",
	} {
		got := ""
		for _, op := range []string{"<", ">", "?"} {
			if s, _ := Parse("fw:" + op + "1.10.0"); s.Match(&Device{Firmware: version}, nil, time.Time{}) {
				got += op
			}
		}
		if got != want {
			t.Errorf("%q: %s, want %s", version, got, want)
		}
	}
}

func TestOperatorsOfOtherLanguages(t *testing.T) {
	for typed, want := range map[string]string{
		"fw:=<1.9": "fw:<=1.9", "fw:==1.9": "fw:1.9", "battery:≥10": "battery:>=10", `fw:"^1"`: `fw:"^1"`, "group:!new": `group:"!new"`, "fw:1.x": "fw:1.x",
		"fw:!=1.9": "", "fw:^1.9": "", "fw:~1.9": "", "fw:<1.10.x": "", "type:!=a": "", "hw:<>a": "", "battery:?1": "",
	} {
		if s, _ := Parse(typed); s.String() != want || (want == "") != (len(s.Unknown) == 1) {
			t.Errorf("%s: %q, want %q; %v", typed, s.String(), want, s.Unknown)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, typed := range []string{"state:late -fw:<4.2,5* kiel", `group:"a ""b"" , c" "x`, "urn:imei:3 - --a ,, : :a a: batery:<10 sort:name", "-sort:/3/0/9 sort:-fw,next", "seen:>2d battery:<10% =x <y >=z \xff*", `-"":x "a":b *`, `/3/0/9<-2.5,=1 -/3/0/1="1a",b*,*`} {
		f.Add(typed)
	}
	f.Fuzz(func(t *testing.T, typed string) {
		s, err := Parse(typed)
		if err != nil {
			return
		}
		for _, d := range fleet {
			s.Match(&d, nil, now)
		}
		once := s.String()
		again, err := Parse(once)
		if errors.Is(err, ErrBounds) && len(once) > MaxLength {
			return // quotes make it longer
		}
		s.Doubtful = nil
		if s.Unknown = nil; err != nil || !reflect.DeepEqual(s, again) || again.String() != once {
			t.Fatalf("%q is %+v, then %q is %+v, %v", typed, s, once, again, err)
		}
	})
}
