package peers

import (
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/node/backend"
	"dormouse/node/internal/upkeep/placement"
)

func TestDescribeRepair(t *testing.T) {
	blocked := func(remaining int, obstacle backend.Finding) backend.Repair {
		return backend.Repair{State: "blocked", Remaining: remaining, Obstacle: obstacle}
	}
	for _, tc := range []struct {
		outage      placement.Outage
		after       time.Duration
		level       format.Level
		hasMajority bool
		want        backend.Repair
	}{
		{placement.Outage{DownFor: time.Minute}, time.Hour, format.Sixth, true, backend.Repair{State: "waiting", StartsIn: 59 * 60}},
		{placement.Outage{}, 0, format.Sixth, true, backend.Repair{State: "off"}},
		{placement.Outage{}, time.Hour, format.Fifth, true, blocked(0, repairNotFinalized)},
		{placement.Outage{}, time.Hour, format.Sixth, false, blocked(0, repairObstacles[placement.NoMajority])},
		{placement.Outage{Lost: true, Remaining: 3}, time.Hour, format.Sixth, true, backend.Repair{State: "running", Remaining: 3}},
		{placement.Outage{Lost: true, Remaining: 3, Obstacle: placement.NoZone}, time.Hour, format.Sixth, true, blocked(3, repairObstacles[placement.NoZone])},
		{placement.Outage{Lost: true}, 0, format.Sixth, false, backend.Repair{State: "done"}},
	} {
		if got := describeRepair(tc.outage, tc.after, tc.level, tc.hasMajority); got != tc.want {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}

func TestRepairWaitsForFinalization(t *testing.T) {
	p := &Peers{o: Options{Formats: first}}
	p.SetRepairAfter(time.Minute)
	if after := p.repairAfter(); after != 0 {
		t.Errorf("at the first format level, repair begins after %v", after)
	}
}

func TestRestoreLeavesOutOutages(t *testing.T) {
	if !IsMembership(outagesKey) {
		t.Error("a restored cluster would inherit the outages of nodes that it does not have")
	}
}
