package telemetry_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/backend"
	"dormouse/node/telemetry/telemetrytest"
)

// bulkChange is a change that reopens nothing. left counts the items that it has not yet changed.
type bulkChange struct {
	run  func(context.Context, *telemetrytest.Node) error
	left func(*testing.T, *telemetrytest.Node) int64
}

var bulkChanges = map[string]bulkChange{
	"delete alarms": {
		run: func(ctx context.Context, n *telemetrytest.Node) error {
			return n.DeleteAlarms(ctx, backend.AlarmFilter{})
		},
		left: func(t *testing.T, n *telemetrytest.Node) int64 { return countAlarms(t, n) },
	},
	"clear alarms": {
		run: func(ctx context.Context, n *telemetrytest.Node) error {
			return n.UpdateAlarms(ctx, backend.AlarmFilter{}, series.Cleared)
		},
		left: func(t *testing.T, n *telemetrytest.Node) int64 { return countAlarms(t, n, series.Active) },
	},
	"delete events": {
		run: func(ctx context.Context, n *telemetrytest.Node) error {
			return n.DeleteEvents(ctx, backend.ReportFilter{})
		},
		left: countEvents,
	},
}

func countAlarms(t *testing.T, n *telemetrytest.Node, statuses ...series.Status) int64 {
	t.Helper()
	f := backend.AlarmFilter{Statuses: statuses}
	return must[backend.List[platform.Alarm]](t)(n.Alarms(t.Context(), f, backend.Page{Size: 1, Total: true})).Total
}

func countEvents(t *testing.T, n *telemetrytest.Node) int64 {
	t.Helper()
	return must[backend.List[platform.Event]](t)(n.Reported(t.Context(), backend.ReportFilter{}, backend.Page{Size: 1, Total: true})).Total
}

// raiseWithEvent gives a source an open alarm and an event.
func raiseWithEvent(t *testing.T, n *telemetrytest.Node, source ids.Object, kind string, at time.Time) platform.Alarm {
	t.Helper()
	must[platform.Event](t)(n.CreateEvent(t.Context(), platform.Event{Source: source, Type: kind, Text: "x", Time: at}))
	return raise(t, n, source, kind, at)
}

// The request ends before the first commit, so only the changes that did not wait for each other take effect.
func TestBulkChangesOfDifferentSourcesShareCommits(t *testing.T) {
	for name, change := range bulkChanges {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode()
				for source := range 3 {
					raiseWithEvent(t, n, spread(source+1), "leak", time.Now())
				}
				resume := n.Pause()
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				err := change.run(ctx, n)
				resume()
				synctest.Wait()
				left := change.left(t, n)
				if !errors.Is(err, context.DeadlineExceeded) || left != 0 {
					t.Errorf("the request ended with %v, and left %d of 3 items", err, left)
				}
			})
		})
	}
}

func TestBulkChangesReachAllPages(t *testing.T) {
	for name, change := range bulkChanges {
		t.Run(name, func(t *testing.T) {
			n := newNode()
			const items = platform.MaxPageSize + 200
			for i := range items {
				at := now.Add(-time.Duration(i%7) * time.Minute)
				alarm := raiseWithEvent(t, n, spread(i%9+1), fmt.Sprint("type", i), at)
				if i%3 == 0 {
					must[platform.Alarm](t)(n.UpdateAlarm(t.Context(), alarm.ID, platform.AlarmChange{Status: series.Cleared}))
				}
			}
			before := change.left(t, n)
			err := change.run(t.Context(), n)
			left := change.left(t, n)
			if err != nil || before < items/2 || left != 0 {
				t.Errorf("the request ended with %v, and left %d of %d items", err, left, before)
			}
		})
	}
}
