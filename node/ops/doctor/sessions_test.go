package doctor

import "testing"

func TestManyRecordsWithoutASessionAreReported(t *testing.T) {
	for total, want := range map[StrayRecords]int{{49, 49}: 0, {50, 5000}: 1, {900, 100_000}: 0} {
		f := healthy("a", "b", "c")
		f.Nodes[0].Report.StrayRecords.Dropped = total.Dropped
		f.Nodes[1].Report.StrayRecords.Received = total.Received
		if got := Diagnose(f).Findings; len(got) != want {
			t.Errorf("%+v: the findings are %v", total, got)
		}
		var h StrayHistory
		for minute := 1; minute <= strayMinutes; minute++ {
			h.Sample(total)
			if isRemembered := h.Recent(total) == total; isRemembered != (minute < strayMinutes) {
				t.Errorf("after %d minutes, the recent counts are %+v", minute, h.Recent(total))
			}
		}
	}
}
