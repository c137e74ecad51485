package fleetview

import (
	"slices"
	"testing"

	"dormouse/node/api"
)

func TestRowsOfTheDevicesThatNeedAttention(t *testing.T) {
	census := api.Census{By: map[string]map[string]int64{
		"state":   {"asleep": 40, "late": 2, "lost": 1},
		"refused": {"wrong_key": 3},
	}}
	var got []string
	for _, row := range DeviceProblemRows(&census) {
		got = append(got, row.Button+" "+row.Address)
	}
	want := []string{
		"Show 1 device /ui/devices?q=state%3Alost",
		"Show 2 devices /ui/devices?q=state%3Alate",
		"Show 3 devices /ui/devices?q=refused%3Awrong_key",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
