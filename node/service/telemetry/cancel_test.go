package telemetry_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// Each caller gives up while its turn is queued, and the shard then runs the turn. The race detector
// sees any result that the two share.
func TestCancelledWritesCommitInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, source, at, text := newNode(), spread(1), time.Now(), "changed"
		event := platform.Event{Source: source, Time: at, Type: "door", Text: "open"}
		alarm := platform.Alarm{Source: source, Time: at, Type: "leak", Text: "wet", Severity: series.Major, Status: series.Active}
		eventID := must[platform.Event](t)(n.CreateEvent(t.Context(), event)).ID
		alarmID := must[platform.Alarm](t)(n.CreateAlarm(t.Context(), alarm)).ID

		for name, write := range map[string]func(context.Context) (any, error){
			"CreateEvent": func(ctx context.Context) (any, error) { return n.CreateEvent(ctx, event) },
			"UpdateEvent": func(ctx context.Context) (any, error) {
				return n.UpdateEvent(ctx, eventID, platform.EventChange{Text: &text})
			},
			"CreateAlarm": func(ctx context.Context) (any, error) { return n.CreateAlarm(ctx, alarm) },
			"UpdateAlarm": func(ctx context.Context) (any, error) {
				return n.UpdateAlarm(ctx, alarmID, platform.AlarmChange{Text: &text})
			},
			"CreateMeasurements": func(ctx context.Context) (any, error) {
				return n.CreateMeasurements(ctx, []platform.Measurement{temperature(source, at, 20)})
			},
		} {
			// The previous pause ends after one second, which frees the lock. The write is then queued behind its own pause.
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(2*time.Second, cancel)
			time.AfterFunc(3*time.Second, n.Pause())
			if _, err := write(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("%s returned %v", name, err)
			}
		}

		// This write waits for the lock of the source, and so for all writes before it.
		if raised := must[platform.Alarm](t)(n.CreateAlarm(t.Context(), alarm)); raised.Count != 3 {
			t.Errorf("the alarm was raised %d times, want 3", raised.Count)
		}
		if got := must[platform.Event](t)(n.UpdateEvent(t.Context(), eventID, platform.EventChange{})); got.Text != text {
			t.Errorf("the event says %q, want %q", got.Text, text)
		}
	})
}
