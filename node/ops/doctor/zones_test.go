package doctor

import (
	"strings"
	"testing"
)

func TestZones(t *testing.T) {
	for _, tc := range []struct {
		zones, systemVoters, needed string
		want                        []string
	}{
		{"xyzxx", "abcde", "x", []string{"warning zone_needed|the loss of zone x,"}},
		{"xyzxx", "abc", "", nil},
		{"xyzxy", "abcde", "", nil},
		{"xyxyx", "abc", "x", nil}, // two zones cannot do better
	} {
		facts := healthy("a", "b", "c", "d", "e")
		for i, zone := range tc.zones {
			facts.Nodes[i].Zone = string(zone)
		}
		facts.Shards[0].Voters = strings.Split(tc.systemVoters, "")
		d := Diagnose(facts)
		expectFindings(t, d, tc.want...)
		if strings.Join(d.Tolerance.NeededZones, "") != tc.needed {
			t.Errorf("%+v: got %+v", tc, d.Tolerance)
		}
	}
}
