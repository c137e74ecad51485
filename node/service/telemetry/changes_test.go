package telemetry_test

import (
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/service/telemetry"
)

func TestRetentionIsNotLogged(t *testing.T) {
	n, ctx, old := newNode(), t.Context(), now.AddDate(0, 0, -3)
	must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{temperature(1, old, 1)}))
	event := must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 1, Type: "door", Text: "open", Time: old}))
	must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: 1, Type: "hot", Text: "x", Severity: series.Major, Status: series.Cleared, Time: old}))
	at, _ := n.Options.Door.Led(n.Env.Shards.OfObject(1))
	if err := at.Write(ctx, func(_ time.Time, s *endpoint.Shard, _ *endpoint.Effects) error {
		s.Log.Want("", changelog.AllKinds)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	n.Rules = []telemetry.Rule{{Data: telemetry.AllData, Source: 1, Since: now.UnixMilli()}}
	if err := n.DeleteExpired(ctx, at); err != nil {
		t.Fatal(err)
	}
	n.Rules = nil
	rows := func() (count int) {
		_ = n.Env.State.Scan(at.Shard(), wire.ClassChange, nil, nil, false, func(_, _ []byte) bool { count++; return true })
		return count
	}
	if _, err := n.ReportedEvent(ctx, event.ID); err == nil || rows() > 0 {
		t.Errorf("the expired event: %v; %d rows of changes", err, rows())
	}
	must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 1, Type: "door", Text: "open", Time: now}))
	if rows() == 0 {
		t.Error("a new event is not logged")
	}
}
