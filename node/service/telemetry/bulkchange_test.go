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

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
)

// bulkChange is a change that reopens nothing. left counts the items that it has not yet changed.
type bulkChange struct {
	run  func(context.Context, *telemetrytest.Node) error
	left func(*testing.T, *telemetrytest.Node) int64
}

var bulkChanges = map[string]bulkChange{
	"delete alarms": {
		run: func(ctx context.Context, n *telemetrytest.Node) error {
			return n.DeleteAlarms(ctx, api.AlarmFilter{})
		},
		left: func(t *testing.T, n *telemetrytest.Node) int64 { return countAlarms(t, n) },
	},
	"clear alarms": {
		run: func(ctx context.Context, n *telemetrytest.Node) error {
			_, err := n.UpdateAlarms(ctx, api.AlarmFilter{}, series.Cleared)
			return err
		},
		left: func(t *testing.T, n *telemetrytest.Node) int64 { return countAlarms(t, n, series.Active) },
	},
	"delete events": {
		run: func(ctx context.Context, n *telemetrytest.Node) error {
			return n.DeleteEvents(ctx, api.ReportFilter{})
		},
		left: countEvents,
	},
}

func countAlarms(t *testing.T, n *telemetrytest.Node, statuses ...series.Status) int64 {
	t.Helper()
	f := api.AlarmFilter{Statuses: statuses}
	return must[api.List[platform.Alarm]](t)(n.Alarms(t.Context(), f, api.Page{Size: 1, Total: true})).Total
}

func countEvents(t *testing.T, n *telemetrytest.Node) int64 {
	t.Helper()
	return must[api.List[platform.Event]](t)(n.Reported(t.Context(), api.ReportFilter{}, api.Page{Size: 1, Total: true})).Total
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
				left := alarmIDs(t, n, api.AlarmFilter{Statuses: []series.Status{series.Active}}, 10)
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
			_, first := n.UpdateAlarms(ctx, api.AlarmFilter{}, to)
			defer n.Pause()()
			changed, second := n.UpdateAlarms(ctx, api.AlarmFilter{}, to)
			if first != nil || second != nil || changed != 0 || countAlarms(t, n, to) != 1 {
				t.Errorf("the change to %s ended with %v, and then with %v and %d changes", to, first, second, changed)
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

	changed, err := n.UpdateAlarms(t.Context(), api.AlarmFilter{}, series.Acknowledged)
	open := alarmIDs(t, n, api.AlarmFilter{Statuses: []series.Status{series.Acknowledged}}, 10)
	if want := []string{alarms[len(alarms)-1], older.ID}; !slices.Equal(open, want) || changed != 2 {
		t.Errorf("%q were reopened and %d were counted, want %q", open, changed, want)
	}
	_, message := api.Judge(err)
	rejected := alarms[:len(alarms)-1]
	want := fmt.Sprintf("except %d. It was rejected for the ID %s: This alarm must stay CLEARED", len(rejected), slices.Min(rejected))
	if !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(message, want) {
		t.Errorf("the request ended with %v, want %q", err, want)
	}
}

// Each case changes an item after the bulk request has listed it, but before the request writes to it.
func TestBulkChangesSpareWhatNoLongerMatches(t *testing.T) {
	const source = 1
	type node = *telemetrytest.Node
	open := api.AlarmFilter{Statuses: []series.Status{series.Active, series.Acknowledged}}
	major := api.AlarmFilter{Severities: []series.Severity{series.Major}}
	update := func(c platform.AlarmChange) func(*testing.T, node, string) {
		return func(t *testing.T, n node, id string) { must[platform.Alarm](t)(n.UpdateAlarm(t.Context(), id, c)) }
	}
	for name, c := range map[string]struct {
		bulk      func(context.Context, node) error
		meanwhile func(t *testing.T, n node, id string)
		want      series.Status
	}{
		"a cleared alarm is not reopened": {
			func(ctx context.Context, n node) error {
				_, err := n.UpdateAlarms(ctx, open, series.Acknowledged)
				return err
			},
			update(platform.AlarmChange{Status: series.Cleared}), series.Cleared,
		},
		"an escalated alarm is not cleared": {
			func(ctx context.Context, n node) error {
				_, err := n.UpdateAlarms(ctx, major, series.Cleared)
				return err
			},
			update(platform.AlarmChange{Severity: series.Critical}), series.Active,
		},
		"a repeated alarm is not deleted as old": {
			func(ctx context.Context, n node) error {
				old := api.ReportFilter{At: api.Span{To: time.Now().Add(-time.Minute)}}
				return n.DeleteAlarms(ctx, api.AlarmFilter{ReportFilter: old})
			},
			func(t *testing.T, n node, _ string) { raise(t, n, source, "leak", time.Now()) }, series.Active,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode()
				id := raise(t, n, source, "leak", time.Now().Add(-time.Hour)).ID
				runBehind(t, n, func() { c.meanwhile(t, n, id) }, func() error { return c.bulk(t.Context(), n) })
				if got := must[platform.Alarm](t)(n.Alarm(t.Context(), id)); got.Status != c.want {
					t.Errorf("the alarm is %s, want %s", got.Status, c.want)
				}
			})
		})
	}
}

func TestBulkDeletionSparesAnEventThatInheritsAnID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode()
		junk := platform.Event{Source: 1, Type: "junk", Text: "x", Time: time.Now()}
		id := must[platform.Event](t)(n.CreateEvent(t.Context(), junk)).ID
		resume := n.Pause()
		go func() { _ = n.DeleteEvent(t.Context(), id) }() // the new event gets the ID only if this succeeds
		synctest.Wait()
		time.AfterFunc(time.Second, resume)
		successor := junk
		successor.Type = "keep"
		runBehind(t, n,
			func() { successor = must[platform.Event](t)(n.CreateEvent(t.Context(), successor)) },
			func() error { return n.DeleteEvents(t.Context(), api.ReportFilter{Types: []string{"junk"}}) })
		if left := countEvents(t, n); successor.ID != id || left != 1 {
			t.Errorf("the event %s has replaced %s, and %d events are left", successor.ID, id, left)
		}
	})
}

// runBehind starts a write, and runs a bulk change that reads before that write is committed, and writes after it.
func runBehind(t *testing.T, n *telemetrytest.Node, write func(), bulk func() error) {
	t.Helper()
	time.AfterFunc(time.Second, n.Pause())
	go write()
	synctest.Wait()
	if err := bulk(); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

func TestReopeningNamesTheLimitOfOpenAlarms(t *testing.T) {
	n := newNode()
	cleared := raise(t, n, 1, "leak", now)
	must[platform.Alarm](t)(n.UpdateAlarm(t.Context(), cleared.ID, platform.AlarmChange{Status: series.Cleared}))
	for i := range history.MaxAlarms {
		raise(t, n, 1, fmt.Sprint("type", i), now)
	}
	_, err := n.UpdateAlarm(t.Context(), cleared.ID, platform.AlarmChange{Status: series.Active})
	if !errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), "limit of 1000 open alarms") {
		t.Errorf("reopening ended with %v", err)
	}
}
