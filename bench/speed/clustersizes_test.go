package speed

import (
	"strings"
	"testing"
)

func TestClusterCostsShowGrowthWithAndWithoutIdleTime(t *testing.T) {
	costs := ClusterCosts{
		{Nodes: 3, Echo: 4000, CPU: 100_000, Idle: 20_000},
		{Nodes: 9, Echo: 5000, CPU: 180_000, Idle: 60_000, Counts: map[string]float64{"dormouse_raft_entries_total": 0.25}},
	}
	var text strings.Builder
	err := costs.WriteText(&text)
	want := "3 4.0 100.0 1.00 80.0 1.00 - - - - - - 9 5.0 180.0 1.80 120.0 1.50 - - - - 0.250 -"
	if got := strings.Join(strings.Fields(text.String()), " "); err != nil || !strings.HasSuffix(got, want) {
		t.Errorf("%v:\n%s", err, &text)
	}
}
