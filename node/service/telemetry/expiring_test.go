package telemetry_test

import (
	"math"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

func TestExpiringDataIsCountedOrEstimated(t *testing.T) {
	const shards, sources = 256, 300 // all sources are in the first shard, which examines only a part of them
	n := telemetrytest.NewSharded(shards, things{}, noLives)
	old := now.AddDate(0, 0, -100)
	var all []ids.Object
	for i := range ids.Object(sources) {
		source := i*(math.MaxUint64/shards/sources)&^0xff | 1
		all = append(all, source)
		must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), []platform.Measurement{temperature(source, old, 1), temperature(source, now, 1)}))
	}
	change := telemetry.Shortening{
		Before: telemetry.KeptSince(now.AddDate(-1, 0, 0)), After: telemetry.KeptSince(now.AddDate(0, 0, -30)), Kinds: telemetry.AllData, To: now.UnixMilli() + 1,
	}
	estimate := must[telemetry.Expiring](t)(n.CountExpiring(t.Context(), change))
	if !estimate.IsSample || estimate.Measurements < sources-10 || estimate.Measurements > sources+10 {
		t.Errorf("the estimate is %+v", estimate)
	}
	change.Sources = all[:5]
	want := telemetry.Expiring{Measurements: 5, AtOnce: 5, Oldest: old.UnixMilli(), Cutoff: change.After.Since[0]}
	if got := must[telemetry.Expiring](t)(n.CountExpiring(t.Context(), change)); got != want {
		t.Errorf("five sources have %+v, want %+v", got, want)
	}
	change.After = telemetry.KeptSince(old.Add(-time.Hour))
	change.Intended = &change.Before
	want = telemetry.Expiring{Measurements: 10, Margin: time.Hour.Milliseconds()}
	if got := must[telemetry.Expiring](t)(n.CountExpiring(t.Context(), change)); got != want {
		t.Errorf("a side effect concerns %+v, want %+v", got, want)
	}
}
