package fleetview

import "testing"

func TestReplacedDevicesDoNotCountAsSuspended(t *testing.T) {
	fromAPI := map[string]int64{"asleep": 5, "suspended": 3}
	states := SplitReplaced(fromAPI, 2)
	if states["suspended"] != 1 || states["replaced"] != 2 || fromAPI["suspended"] != 3 {
		t.Errorf("%v became %v", fromAPI, states)
	}
	if got := StateFilter(states, "suspended"); got != "state:suspended -state:replaced" {
		t.Errorf("the suspended devices have the filter %s", got)
	}
	if got := StateFilter(fromAPI, "suspended"); got != "state:suspended" {
		t.Errorf("without replaced devices, the filter is %s", got)
	}
}
