package search

import (
	"slices"
	"testing"
	"time"
)

func TestAReplacedDeviceMatchesNoTermAboutItsReports(t *testing.T) {
	now := time.Unix(1e9, 0)
	suspended := Device{State: slices.Index(States, "suspended"), Battery: 5, Heard: now.Add(-72 * time.Hour)}
	replaced := suspended
	replaced.Replaced = true
	for filter, want := range map[string][2]bool{
		"battery:<20":                     {true, false},
		"seen:>2d":                        {true, false},
		"state:suspended":                 {true, true},
		"state:replaced":                  {false, true},
		"state:suspended -state:replaced": {true, false},
	} {
		s, err := ParseStrict(filter)
		got := [2]bool{s.Match(&suspended, nil, now), s.Match(&replaced, nil, now)}
		if err != nil || got != want {
			t.Errorf("%s: the suspended and the replaced device match %v, want %v (%v)", filter, got, want, err)
		}
	}
}
