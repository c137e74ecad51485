package telemetry_test

import (
	"fmt"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
)

func TestAlarmGroups(t *testing.T) {
	n, ctx := newNode(), t.Context()
	raise := func(source int, kind string, severity series.Severity) {
		must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{
			Source: spread(source), Type: kind, Text: fmt.Sprint(kind, source), Severity: severity, Status: series.Active,
			Time: now.Add(time.Duration(source-10) * time.Minute),
		}))
	}
	want := func(want string) {
		t.Helper()
		all := must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
		got := fmt.Sprint(all.Total)
		for _, g := range all.Groups {
			got += fmt.Sprintf("; %s %s %d/%d in %s", g.Severity, g.Text, g.Active, g.Count, g.Last.Sub(g.First))
		}
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	change := func(from, to series.Status) {
		f := api.AlarmFilter{Severities: []series.Severity{series.Major}, Statuses: []series.Status{from}}
		if _, err := n.UpdateAlarms(ctx, f, to); err != nil {
			t.Fatal(err)
		}
	}
	want("0")
	for source := 1; source <= 5; source++ {
		raise(source, "leak", series.Major)
	}
	raise(1, "frost", series.Critical)
	want("6; CRITICAL frost1 1/1 in 0s; MAJOR leak5 5/5 in 4m0s")
	if other := must[api.AlarmGroups](t)(n.In("acme").AlarmGroups(ctx)); other.Total != 0 {
		t.Errorf("another tenant sees %+v", other)
	}
	change(series.Active, series.Acknowledged)
	want("6; CRITICAL frost1 1/1 in 0s; MAJOR leak5 0/5 in 4m0s")
	change(series.Acknowledged, series.Cleared)
	want("1; CRITICAL frost1 1/1 in 0s")
}

func TestChangeOfOneAlarmDiscardsTheCachedSummary(t *testing.T) {
	n, ctx := newNode(), t.Context()
	const alarms = 10_001 // the summary of fewer alarms is not cached
	var last platform.Alarm
	for i := range alarms {
		last = must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{
			Source: ids.Object(i<<8 | 1), Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: now,
		}))
	}
	before := must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
	must[platform.Alarm](t)(n.UpdateAlarm(ctx, last.ID, platform.AlarmChange{Status: series.Cleared}))
	after := must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
	if before.Total != alarms || after.Total != alarms-1 {
		t.Errorf("the summary had %d alarms, and now has %d", before.Total, after.Total)
	}
}
