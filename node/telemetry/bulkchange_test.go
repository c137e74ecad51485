package telemetry_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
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
			for i := range platform.MaxPageSize + 400 {
				at := now.Add(-time.Duration(i%7) * time.Minute)
				alarm := raiseWithEvent(t, n, spread(i%4+1), fmt.Sprint("type", i), at)
				if i%11 == 0 {
					must[platform.Alarm](t)(n.UpdateAlarm(t.Context(), alarm.ID, platform.AlarmChange{Status: series.Cleared}))
				}
			}
			before := change.left(t, n)
			err := change.run(t.Context(), n)
			left := change.left(t, n)
			if err != nil || before <= platform.MaxPageSize || left != 0 {
				t.Errorf("the request ended with %v, and left %d of %d items", err, left, before)
			}
		})
	}
}

func TestBulkChangesReachRepeatedAlarmsAndSpareNewOnes(t *testing.T) {
	for _, name := range []string{"clear alarms", "delete alarms"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode()
				repeating := spread(5)
				raise(t, n, repeating, "oldest", time.Now().Add(-time.Hour))
				for i := range platform.MaxPageSize + 10 {
					raise(t, n, spread(i%4+1), fmt.Sprint("type", i), time.Now())
				}
				if before := countAlarms(t, n); before <= platform.MaxPageSize {
					t.Fatalf("the %d alarms fit on one page", before)
				}
				<-time.After(time.Second)
				resume := n.Pause()
				done := make(chan error)
				go func() { done <- bulkChanges[name].run(t.Context(), n) }()
				<-time.After(time.Second) // the first page has been read, and its changes are waiting
				time.AfterFunc(time.Second, resume)
				raise(t, n, repeating, "oldest", time.Now())
				fresh := raise(t, n, repeating, "new", time.Now())
				err := <-done
				left := alarmIDs(t, n, backend.AlarmFilter{Statuses: []series.Status{series.Active}}, 10)
				if err != nil || !slices.Equal(left, []string{fresh.ID}) {
					t.Errorf("the request ended with %v and left %q, want only %q", err, left, fresh.ID)
				}
			})
		})
	}
}

// Nothing can be committed, so the request succeeds only if it writes nothing.
func TestRepeatedBulkUpdateSkipsWhatIsDone(t *testing.T) {
	for _, to := range []series.Status{series.Active, series.Acknowledged, series.Cleared} {
		synctest.Test(t, func(t *testing.T) {
			n := newNode()
			raise(t, n, spread(1), "leak", time.Now())
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			first := n.UpdateAlarms(ctx, backend.AlarmFilter{}, to)
			defer n.Pause()()
			second := n.UpdateAlarms(ctx, backend.AlarmFilter{}, to)
			if first != nil || second != nil || countAlarms(t, n, to) != 1 {
				t.Errorf("the change to %s ended with %v, and then with %v", to, first, second)
			}
		})
	}
}

func TestBulkChangeEndsInTimeIfNothingIsCommitted(t *testing.T) {
	for name, change := range bulkChanges {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode()
				raiseWithEvent(t, n, spread(1), "leak", time.Now())
				raiseWithEvent(t, n, spread(1), "smoke", time.Now())
				defer n.Pause()()
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				err := change.run(ctx, n)
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("the request ended with %v", err)
				}
			})
		})
	}
}

func TestBulkReopeningTakesTheNewestAndReportsTheRest(t *testing.T) {
	n := newNode()
	var alarms []string
	for i := range platform.MaxPageSize + 10 {
		a := platform.Alarm{Source: spread(1), Type: "leak", Text: "x", Severity: series.Major, Status: series.Cleared, Time: now.Add(time.Duration(i) * time.Second)}
		alarms = append(alarms, must[platform.Alarm](t)(n.CreateAlarm(t.Context(), a)).ID)
	}
	older := raise(t, n, spread(2), "smoke", now.Add(-time.Hour))
	must[platform.Alarm](t)(n.UpdateAlarm(t.Context(), older.ID, platform.AlarmChange{Status: series.Cleared}))

	err := n.UpdateAlarms(t.Context(), backend.AlarmFilter{}, series.Acknowledged)
	open := alarmIDs(t, n, backend.AlarmFilter{Statuses: []series.Status{series.Acknowledged}}, 10)
	if want := []string{alarms[len(alarms)-1], older.ID}; !slices.Equal(open, want) {
		t.Errorf("%q were reopened, want %q", open, want)
	}
	_, message := backend.Judge(err)
	rejected := alarms[:len(alarms)-1]
	want := fmt.Sprintf("except %d. It was rejected for the ID %s: This alarm must stay CLEARED", len(rejected), slices.Min(rejected))
	if !errors.Is(err, backend.ErrUnprocessable) || !strings.Contains(message, want) {
		t.Errorf("the request ended with %v, want %q", err, want)
	}
}
