package search

import (
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/internal/domain/filter"
)

func TestOnlyAStoredSelectionFollowsAReplacement(t *testing.T) {
	successor := Device{ID: 9, Endpoint: "spare", Predecessors: Predecessors{{7, "valve-2", "SN2"}, {5, "valve-1", "SN1"}}}
	for text, want := range map[string][2]bool{ // as a list, and as a stored selection
		"endpoint:valve-1": {false, true}, "-endpoint:valve-1": {true, false}, "endpoint:valve*": {}, "endpoint:VALVE-1": {},
		"-name:valve-1": {true, false}, "VALVE-2": {false, true}, "sn1": {false, true}, "valve": {}, "-valve-1": {true, false},
		"line:valve-1": {true, true}, "line:5": {true, true}, "line:9": {true, true}, "line:spare": {true, true}, "line:6": {},
	} {
		listed, _ := Parse(text)
		stored := Selection{Text: text}.Search()
		got := [2]bool{listed.Match(&successor, nil, time.Time{}), stored.Match(&successor, nil, time.Time{})}
		if got != want || len(listed.Unknown) > 0 {
			t.Errorf("%s: got %v, want %v", text, got, want)
		}
	}
}

func TestBoundTextSelectsOnlyItsDevice(t *testing.T) {
	s := Selection{Text: "pump-1,valve", Devices: map[string]bool{"pump-1": true, "valve": false}, Mode: Act}.Search()
	for endpoint, want := range map[string]bool{"pump-1": true, "pump-10": false, "valve-10": true} {
		if s.Match(&Device{Endpoint: endpoint}, nil, time.Time{}) != want {
			t.Errorf("%s: want %t", endpoint, want)
		}
	}
	if !s.Match(&Device{Endpoint: "spare", Predecessors: Predecessors{{Endpoint: "pump-1"}}}, nil, time.Time{}) {
		t.Error("the replacement is not selected")
	}
}

func TestAnUnknownFactIsUnknown(t *testing.T) {
	device := Device{Endpoint: "meter", Firmware: "1.0", Battery: -1}
	for text, want := range map[string]filter.Verdict{
		"hw:M200": filter.Maybe, "-hw:M200": filter.Maybe, "-hw:M2*": filter.Maybe, "-cell:1": filter.Maybe, "-hwrev:C": filter.Maybe,
		"-battery:<20": filter.Maybe, "-/3/0/9:<20": filter.Maybe, "meter -hw:M200": filter.Maybe, `hw:M200,""`: filter.Yes,
		"pump -hw:M200": filter.No, "-fw:1.0 -hw:M200": filter.No, "-fw:2.0": filter.Yes,
		"hw:*": filter.No, "-hw:*": filter.Yes, "-/3/0/9:*": filter.Yes, "-attr.use:care": filter.Yes,
	} {
		s, _ := Parse(text)
		if got := s.Judge(&device, nil, time.Time{}); got != want || len(s.Unknown) > 0 {
			t.Errorf("%s: got %d, want %d", text, got, want)
		}
	}
}

func TestTermsForMessages(t *testing.T) {
	for text, isValid := range map[string]bool{
		"": true, "pump endpoint:a line:b group:c attr.d:e attr:f type:g hw:h hwrev:i fw:<2 cell:j": true,
		"state:late": false, "battery:<10": false, "/3/0/9:<10": false, "pump sort:name": false, "region=north": false, "grup:a": false,
	} {
		_, err := ParseForMessages(text)
		if (err == nil) != isValid {
			t.Errorf("%s: %v", text, err)
		}
	}
	if CheckLevelForMessages("attr.customer:7", format.Eighth) == nil || CheckLevelForMessages("attr.customer:7", format.Ninth) != nil {
		t.Error("an attribute must need the ninth format level")
	}
}
