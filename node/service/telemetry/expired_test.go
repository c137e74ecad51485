package telemetry_test

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
)

// What the rules hide is gone after DeleteExpired, and nothing else is.
func TestDeleteExpired(t *testing.T) {
	n, ctx := newNode(), t.Context()
	for hour := range 300 {
		at, source := now.Add(-time.Duration(3*hour)*time.Hour), spread(1+hour%2)
		kind := []string{"short", "long", "long"}[hour%3]
		m := temperature(source, at, 1)
		m.Type = kind
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{m}))
		must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: source, Time: at, Type: kind, Text: "x"}))
		if hour%10 == 0 {
			must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: source, Time: at, Type: kind, Text: "x", Severity: series.Major, Status: series.Cleared}))
		}
	}
	must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: spread(1), Time: now.AddDate(0, 0, -30), Type: "open", Text: "x", Severity: series.Major, Status: series.Active}))
	var repeated platform.Alarm // it lies at the time of its last occurrence, not at its ID
	for _, days := range []int{25, 24} {
		repeated = must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: spread(1), Time: now.AddDate(0, 0, -days), Type: "twice", Text: "x", Severity: series.Major, Status: series.Active}))
	}
	must[platform.Alarm](t)(n.UpdateAlarm(ctx, repeated.ID, platform.AlarmChange{Status: series.Cleared}))
	shown := func() (all []string) {
		page := api.Page{Size: 1000}
		for _, m := range must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{}, page)).Items {
			all = append(all, "m"+m.ID)
		}
		for _, e := range must[api.List[platform.Event]](t)(n.Reported(ctx, api.ReportFilter{}, page)).Items {
			all = append(all, "e"+e.ID)
		}
		for _, a := range must[api.List[platform.Alarm]](t)(n.Alarms(ctx, api.AlarmFilter{}, page)).Items {
			all = append(all, "a"+a.ID)
		}
		return all
	}
	before := shown()
	n.Rules = []telemetry.Rule{
		{Data: telemetry.AllData, Type: "short", Since: now.AddDate(0, 0, -2).UnixMilli()},
		{Data: telemetry.AllData, Since: now.AddDate(0, 0, -20).UnixMilli()},
	}
	kept := shown()
	door, _ := n.Door()
	for shard := range ids.Shard(n.Env.Shards) {
		at, _ := door.Led(shard)
		if err := n.DeleteExpired(ctx, at); err != nil {
			t.Fatal(err)
		}
	}
	n.Rules = nil
	if after := shown(); !slices.Equal(after, kept) || len(kept) < 200 || len(kept) > len(before)/2 {
		t.Errorf("of %d, the rules keep %d, and %d are left", len(before), len(kept), len(after))
	}
}
