package telemetry_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
)

func raise(t *testing.T, n *telemetrytest.Node, source ids.Object, kind string, at time.Time) platform.Alarm {
	t.Helper()
	return must[platform.Alarm](t)(n.CreateAlarm(context.Background(), platform.Alarm{Source: source, Type: kind, Text: "x", Severity: series.Major, Status: series.Active, Time: at}))
}

// alarmIDs reads all pages of a list, by cursor and by number, and checks them against the total.
func alarmIDs(t *testing.T, n *telemetrytest.Node, f api.AlarmFilter, size int) []string {
	t.Helper()
	var read [2][]string
	for way := range read {
		for page := (api.Page{Size: size, Total: true}); ; {
			list := must[api.List[platform.Alarm]](t)(n.Alarms(context.Background(), f, page))
			for _, a := range list.Items {
				read[way] = append(read[way], a.ID)
			}
			if list.Cursor == "" {
				if len(read[way]) != int(list.Total) {
					t.Errorf("%+v in pages of %d: %d alarms, and a total of %d", f, size, len(read[way]), list.Total)
				}
				break
			}
			if page.Skip += int64(size); way == 0 {
				page.Cursor, page.Skip = list.Cursor, 0
			}
		}
	}
	if !slices.Equal(read[0], read[1]) {
		t.Errorf("%+v: by cursor %q, by number %q", f, read[0], read[1])
	}
	return read[0]
}

func TestAlarmsOfOneTimeAreAllListedAndChanged(t *testing.T) {
	n, ctx := newNode(), context.Background()
	sources := []ids.Object{1, 2, spread(3)}
	for _, source := range sources {
		for i := range 5 {
			made := raise(t, n, source, fmt.Sprint(i), now.Add(time.Duration(i-9)*time.Second))
			raise(t, n, source, fmt.Sprint(i), now)
			if i < 2 {
				must[platform.Alarm](t)(n.UpdateAlarm(ctx, made.ID, platform.AlarmChange{Status: series.Cleared}))
			}
		}
	}
	for _, c := range []struct {
		sources  []ids.Object
		statuses []series.Status
		want     int
	}{
		{nil, nil, 15}, {nil, []series.Status{series.Active}, 9}, {nil, []series.Status{series.Cleared}, 6},
		{sources[:1], nil, 5}, {sources[1:], []series.Status{series.Active}, 6},
	} {
		for _, size := range []int{1, 2, 100} {
			f := api.AlarmFilter{ReportFilter: api.ReportFilter{Sources: c.sources}, Statuses: c.statuses}
			forth := alarmIDs(t, n, f, size)
			f.Revert = true
			back := alarmIDs(t, n, f, size)
			slices.Reverse(back)
			if !slices.Equal(forth, back) || len(slices.Compact(slices.Sorted(slices.Values(forth)))) != c.want {
				t.Errorf("%+v in pages of %d: %q, and reverted %q", c, size, forth, back)
			}
		}
	}

	before, active := alarmIDs(t, n, api.AlarmFilter{}, 4), api.AlarmFilter{Statuses: []series.Status{series.Active}}
	if _, err := n.UpdateAlarms(ctx, active, series.Cleared); err != nil || len(alarmIDs(t, n, active, 4)) != 0 {
		t.Errorf("clearing all: %v, and %q stay", err, alarmIDs(t, n, active, 4))
	}
	if after := alarmIDs(t, n, api.AlarmFilter{}, 4); !slices.Equal(after, before) {
		t.Errorf("clearing changed the order from %q to %q", before, after)
	}
	raise(t, n, 1, "4", now.Add(time.Second))
	if _, err := n.UpdateAlarms(ctx, api.AlarmFilter{}, series.Active); !errors.Is(err, api.ErrUnprocessable) || len(alarmIDs(t, n, active, 4)) != 15 {
		t.Errorf("one of 16 cannot be opened again: %v, and %d are open", err, len(alarmIDs(t, n, active, 4)))
	}
	if err := n.DeleteAlarms(ctx, api.AlarmFilter{}); err != nil || len(alarmIDs(t, n, api.AlarmFilter{}, 4)) != 0 {
		t.Errorf("deleting all: %v", err)
	}
}

// Each change loads the open alarms in the order of their types, which here is the reverse of the order of their IDs.
func TestAlarmsOfOneTimeUseOneNumberEach(t *testing.T) {
	n := newNode()
	for i := range 20 {
		id, _ := series.ParseID(raise(t, n, 1, fmt.Sprint("type", 99-i), now).ID)
		if int(id.N) != i {
			t.Fatalf("alarm %d has the sequence number %d", i, id.N)
		}
	}
}

func TestAlarmAndEventOfOneTimeBothStay(t *testing.T) {
	for _, released := range []bool{false, true} {
		n, ctx := newNode(), context.Background()
		alarm := raise(t, n, 1, "smoke", now)
		event := must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 1, Type: "door", Text: "open", Time: now}))
		if event.ID == alarm.ID {
			t.Fatal("the event took the ID of the open alarm")
		}
		if released { // the second release gave that ID away
			k, _ := series.ParseID(alarm.ID)
			write(t, n, 1, func(b *wire.Batch) {
				b.Put(wire.ClassReport, k.Append(nil, 0), (&series.Event{Report: series.Report{Type: "door"}}).Append(nil))
			})
		}
		events := func() int64 {
			return must[api.List[platform.Event]](t)(n.Reported(ctx, api.ReportFilter{}, api.Page{Size: 1, Total: true})).Total
		}
		want := events()
		for _, status := range []series.Status{series.Cleared, series.Active, series.Cleared} {
			must[platform.Alarm](t)(n.UpdateAlarm(ctx, alarm.ID, platform.AlarmChange{Status: status}))
			if got := must[platform.Alarm](t)(n.Alarm(ctx, alarm.ID)); got.Status != status || events() != want {
				t.Errorf("released %v: the alarm is %v, want %v; %d events, want %d", released, got.Status, status, events(), want)
			}
		}
		if err := n.DeleteAlarms(ctx, api.AlarmFilter{}); err != nil || len(alarmIDs(t, n, api.AlarmFilter{}, 5)) != 0 || events() != want {
			t.Errorf("released %v: deleting the alarm: %v; %d events, want %d", released, err, events(), want)
		}
	}
}

func TestClearedAlarmOutlivesTheRecordAtItsID(t *testing.T) {
	n, ctx := newNode(), context.Background()
	alarm := raise(t, n, 1, "smoke", now.AddDate(0, 0, -100))
	raise(t, n, 1, "smoke", now)
	must[platform.Alarm](t)(n.UpdateAlarm(ctx, alarm.ID, platform.AlarmChange{Status: series.Cleared}))
	k, _ := series.ParseID(alarm.ID)
	write(t, n, 1, func(b *wire.Batch) { b.Delete(wire.ClassReport, k.Append(nil, 0)) })
	if got := must[platform.Alarm](t)(n.Alarm(ctx, alarm.ID)); got.ID != alarm.ID || got.Count != 2 {
		t.Errorf("by its ID: %+v", got)
	}
	if err := n.DeleteAlarms(ctx, api.AlarmFilter{}); err != nil || len(alarmIDs(t, n, api.AlarmFilter{}, 5)) != 0 {
		t.Errorf("deleting it: %v", err)
	}
}

// write commits a batch to the shard of a source.
func write(t *testing.T, n *telemetrytest.Node, source ids.Object, fill func(*wire.Batch)) {
	t.Helper()
	at, _ := n.Options.Door.Led(n.Env.Shards.OfObject(source))
	err := at.Write(context.Background(), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fill(&fx.Batch)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestLifeEventsAreFilteredAndPagedWithOthers(t *testing.T) {
	n, ctx := newNode(), context.Background()
	must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 1, Type: "door", Text: "open", Time: now}))
	write(t, n, 1, func(b *wire.Batch) {
		for i, kind := range []lifecycle.Type{lifecycle.Registration, lifecycle.RegistrationUpdate, lifecycle.BootstrapEnd} {
			(&lifecycle.Event{Type: kind, Number: uint64(i), At: now}).Put(ids.Object(1).Endpoint(), b)
		}
		b.Put(wire.ClassReport, series.Key{Device: 1, Time: now.UnixMilli(), N: 1<<15 | 1<<8}.Append(nil, 0), // the place of the first
			(&series.Event{Report: series.Report{Type: "door", Updated: now}}).Append(nil))
	})
	for updated, want := range map[api.Span]int{{}: 5, {From: now}: 5, {To: now}: 0} {
		seen := map[string]bool{}
		for p := (api.Page{Size: 1}); ; {
			list := must[api.List[platform.Event]](t)(n.Reported(ctx, api.ReportFilter{Updated: updated}, p))
			for _, e := range list.Items {
				seen[e.ID] = true
			}
			if p.Cursor = list.Cursor; p.Cursor == "" {
				break
			}
		}
		if len(seen) != want {
			t.Errorf("updated in %v: %v, want %d", updated, seen, want)
		}
	}
}

func TestALateOccurrenceLowersTheFirstTimeOfAnAlarm(t *testing.T) {
	n, ctx := newNode(), context.Background()
	id := raise(t, n, 1, "leak", now).ID
	raise(t, n, 1, "leak", now.Add(-2*time.Hour))
	raise(t, n, 1, "leak", now.Add(-time.Hour))
	for _, status := range []series.Status{series.Acknowledged, series.Cleared, series.Active} {
		must[platform.Alarm](t)(n.UpdateAlarm(ctx, id, platform.AlarmChange{Status: status}))
		if a := must[platform.Alarm](t)(n.Alarm(ctx, id)); !a.First.Equal(now.Add(-2*time.Hour)) || !a.Time.Equal(now) || a.Count != 3 {
			t.Errorf("%s: %d occurrences from %s to %s", status, a.Count, a.First, a.Time)
		}
	}
}
