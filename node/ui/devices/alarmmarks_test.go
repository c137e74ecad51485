package devices

import (
	"testing"

	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
)

func TestHeadlineIsNotCalmWithAlarms(t *testing.T) {
	all := api.Census{By: map[string]map[string]int64{"state": {"asleep": 30}, api.WorstAlarm: {"major": 2, "warning": 1}}}
	if got := deviceListHeadline(parsed(t, "group:North"), api.FoundCount{Total: 30, Exact: true}, all.By); got != "30 devices in North, 3 of them with open alarms" {
		t.Error(got)
	}
	counts := fleetview.CountAlarmedDevices(all.By[api.WorstAlarm], func(words string) string { return words })
	if len(counts) != 2 || counts[1].Address != "alarm:warning -alarm:critical,major,minor" || len(parsed(t, counts[1].Address).Words) != 2 {
		t.Errorf("%+v", counts)
	}
}
