package telemetry_test

import (
	"context"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/binaries"
	"dormouse/node/service/telemetry"
)

// What is packed is listed as before, and what is too old goes.
func TestKeep(t *testing.T) {
	n, ctx := newNode(), context.Background()
	for i := range 400 {
		at := now.AddDate(0, 0, -360).Add(time.Duration(i) * 21 * time.Hour)
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{temperature(spread(1+i%2), at, int64(i%50))}))
	}
	list := func() []platform.Measurement {
		return must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{}, api.Page{Size: 1000})).Items
	}
	rows := func(class wire.Class) (count int) {
		for shard := range ids.Shard(n.Env.Shards) {
			if err := n.Scan(shard, class, nil, nil, false, func(_, _ []byte) bool { count++; return true }); err != nil {
				t.Fatal(err)
			}
		}
		return count
	}
	before := list()
	door, _ := n.Door()
	for range 2 { // again there is nothing to do
		for shard := range ids.Shard(n.Env.Shards) {
			at, led := door.Led(shard)
			if !led {
				t.Fatal("the node does not lead what it has")
			}
			if err := n.KeepShard(ctx, at); err != nil {
				t.Fatal(err)
			}
		}
	}
	after := list()
	if len(before) != 400 || len(after) != len(before) {
		t.Fatalf("%d measurements, %d when they are packed", len(before), len(after))
	}
	for i := range after {
		if a, b := &after[i], &before[i]; a.ID != b.ID || a.Values[0] != b.Values[0] || !a.Time.Equal(b.Time) {
			t.Fatalf("measurement %d is %+v, and was %+v", i, a, b)
		}
	}
	if chunks, open := rows(wire.ClassChunk), rows(wire.ClassMeasurement); chunks == 0 || chunks > 70 || open > 20 {
		t.Errorf("%d chunks, %d rows that are not packed", chunks, open)
	}
	if err := n.DeleteMeasurement(ctx, after[0].ID); err != nil || len(list()) != 399 {
		t.Errorf("one of a chunk is deleted: %v, %d are left", err, len(list()))
	}
}

// What a rule keeps longer stays, and all else of its age goes.
func TestKeepSparesWhatALongerRuleKeeps(t *testing.T) {
	n, ctx := newNode(), context.Background()
	ago := func(days int) time.Time { return now.AddDate(0, 0, -days) }
	everything := []telemetry.Rule{{Data: telemetry.AllData, Source: 1, Since: ago(3000).UnixMilli()}}
	n.Rules = everything
	for _, days := range []int{10, 500, 1000, 2000} {
		for _, kind := range []string{"bill", "heat", "marked"} {
			m := temperature(1, ago(days), 1)
			if m.Type = kind; kind == "marked" {
				m.Other = platform.Fragments{{Name: "legal", Raw: []byte("{}")}}
			}
			must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{m}))
			must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: 1, Type: kind, Text: "x", Time: m.Time, Other: m.Other, Severity: series.Major, Status: series.Cleared}))
			event := must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 1, Type: kind, Text: "x", Time: m.Time, Other: m.Other}))
			file := must[api.EventFile](t)(n.NewEventFile(ctx, event.ID, false))
			must[platform.EventFile](t)(file.Finish(ctx, "", "text/plain"))
		}
	}
	check := func(when string, want int64) {
		t.Helper()
		p := api.Page{Size: 1, Total: true}
		got := [4]int64{
			must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{}, p)).Total,
			must[api.List[platform.Event]](t)(n.Reported(ctx, api.ReportFilter{}, p)).Total,
			must[api.List[platform.Alarm]](t)(n.Alarms(ctx, api.AlarmFilter{}, p)).Total,
		}
		for _, row := range must[platform.SeriesTable](t)(n.Series(ctx, api.SeriesQuery{Source: 1})).Rows {
			got[3] += int64(row.Cells[0].Count)
		}
		if got != [4]int64{want, want, want, want} {
			t.Errorf("%s: %d measurements, events, alarms and values, want %d of each", when, got, want)
		}
	}
	n.Rules = []telemetry.Rule{
		{Data: telemetry.AllData, Type: "bill", Since: ago(1825).UnixMilli()}, {Data: telemetry.AllData, Fragment: "legal", Since: ago(700).UnixMilli()},
	}
	check("hidden", 3+1+2)
	at, _ := n.Options.Door.Led(0)
	if err := n.KeepShard(ctx, at); err != nil {
		t.Fatal(err)
	}
	n.Rules = everything
	check("deleted", 3+1+2)
	files := 0
	if err := binaries.EachFile(n, 0, func(ids.Object, *binaries.File) bool { files++; return true }); err != nil || files != 3+1+2 {
		t.Errorf("%d files are left, %v", files, err)
	}
}
