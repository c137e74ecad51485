package telemetry_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/service/binaries"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

// things are the managed objects whose last byte is 1 to 9, and 10 of the tenant acme.
type things struct{}

func (things) Maintained(_ string, id ids.Object) (bool, error) { return id == maintained, nil }

func (things) ReleaseRequest(context.Context, api.IdempotencyKey) error { return nil }

func (things) BeginRequest(context.Context, api.IdempotencyKey) (bool, error) { return false, nil }

func (things) Source(tenant string, id ids.Object) (name string, device, found bool, err error) {
	n := id & 0xff
	return fmt.Sprint("thing ", n), false, tenant == "" && n < 10 || tenant == "acme" && n == 10, nil
}

// maintained is a thing that is under maintenance.
const maintained = 8

// spread is a managed object in another shard for each number.
func spread(n int) ids.Object { return ids.Object(n)<<62 | ids.Object(n) }

func noLives(string) api.Events { return nil }

func newNode() *telemetrytest.Node { return telemetrytest.New(things{}, noLives) }

var now = time.Now().UTC().Truncate(time.Hour)

func temperature(source ids.Object, at time.Time, value int64) platform.Measurement {
	return platform.Measurement{
		Source: source, Time: at, Type: "c8y_Temp",
		Series: []series.Series{{Fragment: "c8y_Temp", Name: "T", Unit: "C"}}, Values: []series.Number{series.Int(value)},
	}
}

func must[T any](t *testing.T) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// All pages of a list together are the list, in either order, by number and by cursor.
func TestMeasurementPages(t *testing.T) {
	n, ctx := newNode(), context.Background()
	var all []string
	for i := range 60 {
		made := must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{temperature(spread(1+i%3), now.Add(time.Duration(i)*-7*time.Hour), int64(i))}))
		all = append(all, made[0].ID)
	}
	slices.Reverse(all) // the oldest first
	for _, f := range []api.MeasurementFilter{{}, {Revert: true}, {Source: spread(2), HasSource: true}, {From: now.Add(-100 * time.Hour), To: now.Add(-20 * time.Hour)}} {
		var want []string
		for i, id := range all {
			at, source := now.Add(time.Duration(59-i)*-7*time.Hour), spread(1+(59-i)%3)
			if (!f.HasSource || source == f.Source) && !at.Before(f.From) && (f.To.IsZero() || at.Before(f.To)) {
				want = append(want, id)
			}
		}
		if f.Revert {
			slices.Reverse(want)
		}
		var byNumber, byCursor []string
		for page := (api.Page{Size: 7, Total: true}); ; page.Skip += 7 {
			list := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, f, page))
			if list.Total != int64(len(want)) {
				t.Errorf("%+v: %d in all, want %d", f, list.Total, len(want))
			}
			for _, m := range list.Items {
				byNumber = append(byNumber, m.ID)
			}
			if list.Cursor == "" {
				break
			}
		}
		for page := (api.Page{Size: 7}); ; {
			list := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, f, page))
			for _, m := range list.Items {
				byCursor = append(byCursor, m.ID)
			}
			if page.Cursor = list.Cursor; page.Cursor == "" {
				break
			}
		}
		if !slices.Equal(byNumber, want) || !slices.Equal(byCursor, want) {
			t.Errorf("%+v: %d by number, %d by cursor, want %d in order", f, len(byNumber), len(byCursor), len(want))
		}
	}
	if _, err := n.In("acme").Measurement(ctx, all[0]); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("another tenant's measurement: %v", err)
	}
	if list := must[api.List[platform.Measurement]](t)(n.In("acme").Measurements(ctx, api.MeasurementFilter{}, api.Page{Size: 5, Total: true})); list.Total != 0 {
		t.Errorf("another tenant sees %d", list.Total)
	}
}

func TestDeletedMeasurements(t *testing.T) {
	n, ctx := newNode(), context.Background()
	for i := range 20 {
		m := temperature(spread(1+i%2), now.Add(time.Duration(i)*-time.Hour), int64(i))
		if i%4 == 0 {
			m.Type = "other"
		}
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{m}))
	}
	count := func() int64 {
		return must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{}, api.Page{Size: 1, Total: true})).Total
	}
	if err := n.DeleteMeasurements(ctx, api.MeasurementFilter{Source: spread(1), HasSource: true, Type: "other"}); err != nil || count() != 15 {
		t.Errorf("%d are left, %v", count(), err)
	}
	if err := n.DeleteMeasurements(ctx, api.MeasurementFilter{From: now.Add(-3 * time.Hour)}); err != nil || count() != 12 {
		t.Errorf("%d are left, %v", count(), err)
	}
	one := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{}, api.Page{Size: 1})).Items[0]
	if err := n.DeleteMeasurement(ctx, one.ID); err != nil || count() != 11 {
		t.Errorf("%d are left, %v", count(), err)
	}
	if err := n.DeleteMeasurement(ctx, one.ID); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("deleted twice: %v", err)
	}
}

func TestSeries(t *testing.T) {
	n, ctx := newNode(), context.Background()
	for i := range 48 {
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{temperature(1, now.Add(time.Duration(i-48)*time.Hour), int64(i))}))
	}
	q := api.SeriesQuery{Source: 1, From: now.AddDate(0, 0, -9), To: now, Functions: []series.Function{"min", "max"}}
	if table := must[platform.SeriesTable](t)(n.Series(ctx, q)); len(table.Rows) != 48 || table.Truncated || len(table.Series) != 1 || table.Rows[5].Cells[0].Min != series.Int(5) {
		t.Errorf("%d rows, %+v", len(table.Rows), table.Series)
	}
	q.Interval, q.Series = series.Interval{Count: 1, Unit: 'd'}, []string{"c8y_Temp.T"}
	sum := 0
	table := must[platform.SeriesTable](t)(n.Series(ctx, q))
	for _, row := range table.Rows {
		sum += row.Cells[0].Count
	}
	if sum != 48 || len(table.Rows) > 3 {
		t.Errorf("%d values in %d days", sum, len(table.Rows))
	}
	if all := must[[]series.Series](t)(n.SupportedSeries(ctx, 1)); len(all) != 1 || all[0].Unit != "C" {
		t.Errorf("supported: %+v", all)
	}
	if _, err := n.SupportedSeries(ctx, 77); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("of a source that there is not: %v", err)
	}
}

func TestAlarmsAndEvents(t *testing.T) {
	n, ctx := newNode(), context.Background()
	alarm := platform.Alarm{Source: 3, Type: "smoke", Text: "smoke", Severity: series.Major, Status: series.Active, Time: now}
	first := must[platform.Alarm](t)(n.CreateAlarm(ctx, alarm))
	alarm.Time, alarm.Text = now.Add(time.Minute), "again"
	again := must[platform.Alarm](t)(n.CreateAlarm(ctx, alarm))
	if again.ID != first.ID || again.Count != 2 || again.Text != "smoke" || !again.Time.Equal(alarm.Time) || !again.First.Equal(now) {
		t.Errorf("raised again: %+v", again)
	}
	list := func(f api.AlarmFilter) (shown []string) {
		for _, a := range must[api.List[platform.Alarm]](t)(n.Alarms(ctx, f, api.Page{Size: 50})).Items {
			shown = append(shown, fmt.Sprint(a.Type, " ", a.Status, " ", a.Count))
		}
		return shown
	}
	if got := list(api.AlarmFilter{Statuses: []series.Status{series.Active}}); !slices.Equal(got, []string{"smoke ACTIVE 2"}) {
		t.Errorf("active: %q", got)
	}
	if _, err := n.UpdateAlarms(ctx, api.AlarmFilter{}, series.Cleared); err != nil {
		t.Fatal(err)
	}
	cleared := must[platform.Alarm](t)(n.Alarm(ctx, first.ID))
	if cleared.Status != series.Cleared || cleared.ID != first.ID || cleared.Count != 2 {
		t.Errorf("cleared: %+v", cleared)
	}
	if third := must[platform.Alarm](t)(n.CreateAlarm(ctx, alarm)); third.ID == first.ID || third.Count != 1 {
		t.Errorf("a new one: %+v", third)
	}
	if got := list(api.AlarmFilter{}); len(got) != 2 {
		t.Errorf("all: %q", got)
	}
	if _, err := n.UpdateAlarm(ctx, first.ID, platform.AlarmChange{Status: series.Active}); !errors.Is(err, api.ErrUnprocessable) {
		t.Errorf("active again beside another one: %v", err)
	}
	alarm.Source = maintained
	if quiet := must[platform.Alarm](t)(n.CreateAlarm(ctx, alarm)); quiet.ID != api.NoAlarm {
		t.Errorf("under maintenance: %+v", quiet)
	}
	if got := list(api.AlarmFilter{}); len(got) != 2 {
		t.Errorf("all, and one under maintenance: %q", got)
	}
	if counts := must[map[series.Severity]int](t)(n.ActiveAlarms(ctx, 3)); counts[series.Major] != 1 {
		t.Errorf("counts: %v", counts)
	}

	event := must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 4, Type: "door", Text: "open", Time: now}))
	text := "shut"
	changed := must[platform.Event](t)(n.UpdateEvent(ctx, event.ID, platform.EventChange{Text: &text, Other: platform.Fragments{{Name: "by", Raw: []byte(`"me"`)}}}))
	if changed.Text != text || changed.ID != event.ID || len(changed.Other) != 1 || changed.Name != "thing 4" {
		t.Errorf("changed: %+v", changed)
	}
	found := must[api.List[platform.Event]](t)(n.Reported(ctx, api.ReportFilter{Fragment: "by"}, api.Page{Size: 5, Total: true}))
	if found.Total != 1 || found.Items[0].ID != event.ID {
		t.Errorf("by its fragment: %+v", found)
	}
	if err := n.DeleteEvents(ctx, api.ReportFilter{Sources: []ids.Object{4}}); err != nil {
		t.Fatal(err)
	}
	if _, err := n.ReportedEvent(ctx, event.ID); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("deleted: %v", err)
	}
}

// An event has one file, which goes with it.
func TestEventFiles(t *testing.T) {
	n, ctx := newNode(), context.Background()
	event := must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 4, Type: "door", Text: "open", Time: now}))
	store := func(bytes string, replace bool) error {
		f, err := n.NewEventFile(ctx, event.ID, replace)
		if err != nil {
			return err
		}
		defer f.Drop()
		if _, err := io.WriteString(f, bytes); err != nil {
			return err
		}
		_, err = f.Finish(ctx, "", "text/plain")
		return err
	}
	read := func() string {
		f := must[api.Binary](t)(n.EventFile(ctx, event.ID))
		return string(must[[]byte](t)(io.ReadAll(f.Bytes)))
	}
	files := func() (count int) {
		for shard := range ids.Shard(n.Env.Shards) {
			if err := binaries.EachFile(n, shard, func(ids.Object, *binaries.File) bool { count++; return true }); err != nil {
				t.Fatal(err)
			}
		}
		return count
	}
	if err := store("one", false); err != nil || read() != "one" {
		t.Fatalf("%q, %v", read(), err)
	}
	if err := store("two", false); !errors.Is(err, api.ErrConflict) {
		t.Errorf("a second one: %v", err)
	}
	if err := store("three", true); err != nil || read() != "three" || files() != 1 {
		t.Errorf("another one: %d files, %q, %v", files(), read(), err)
	}
	list := must[api.List[platform.Event]](t)(n.Reported(ctx, api.ReportFilter{Fragment: platform.IsBinary}, api.Page{Size: 5}))
	if len(list.Items) != 1 || string(list.Items[0].Other.Get(platform.IsBinary)) != `{"name":"`+event.ID+`","length":5,"type":"text/plain"}` {
		t.Errorf("events with files: %+v", list.Items)
	}
	if err := n.DeleteEventFile(ctx, event.ID); err != nil || files() != 0 {
		t.Errorf("deleted: %d files, %v", files(), err)
	}
	if _, err := n.EventFile(ctx, event.ID); !errors.Is(err, api.ErrNotFound) {
		t.Errorf("none: %v", err)
	}
	if err := store("four", false); err != nil {
		t.Error(err)
	}
	if err := n.DeleteEvent(ctx, event.ID); err != nil || files() != 0 {
		t.Errorf("deleted with its event: %d files, %v", files(), err)
	}
}

// Rules for some of the data hide that alone, and refuse what would be hidden.
func TestRetentionRules(t *testing.T) {
	n, ctx := newNode(), context.Background()
	for i := range 10 {
		at := now.AddDate(0, 0, -i)
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{temperature(1, at, 1), temperature(2, at, 1)}))
		for _, source := range []ids.Object{1, 2} {
			must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: source, Type: "door", Text: "open", Time: at}))
		}
		must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: 1, Type: fmt.Sprint("alarm ", i), Text: "x", Severity: series.Major, Status: series.Status(1 + i%2*2), Time: at}))
	}
	day := func(n int) int64 { return now.AddDate(0, 0, -n).Add(-time.Minute).UnixMilli() }
	n.Rules = []telemetry.Rule{
		{Data: telemetry.AllData, Source: 2, Since: day(4)}, {Data: telemetry.Measurements, Fragment: "c8y_Temp", Since: day(7)},
		{Data: telemetry.Events, Type: "door", Since: day(2)}, {Data: telemetry.Events, Type: "other", Since: day(0)}, {Data: telemetry.Alarms, Type: "alarm 9", Since: day(1)}, {Data: telemetry.Alarms, Type: "alarm 8", Since: day(1)},
	}
	for source, want := range map[ids.Object][3]int64{1: {8, 3, 9}, 2: {5, 3, 0}} {
		measured := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{Source: source, HasSource: true}, api.Page{Size: 1, Total: true})).Total
		f := api.ReportFilter{Sources: []ids.Object{source}}
		events := must[api.List[platform.Event]](t)(n.Reported(ctx, f, api.Page{Size: 1, Total: true})).Total
		alarms := must[api.List[platform.Alarm]](t)(n.Alarms(ctx, api.AlarmFilter{ReportFilter: f}, api.Page{Size: 1, Total: true})).Total
		if got := [3]int64{measured, events, alarms}; got != want {
			t.Errorf("source %d shows %d, want %d", source, got, want)
		}
		rows := must[platform.SeriesTable](t)(n.Series(ctx, api.SeriesQuery{Source: source, From: now.AddDate(0, 0, -30), To: now.AddDate(0, 0, 1)})).Rows
		if int64(len(rows)) != want[0] {
			t.Errorf("source %d has %d rows of series, want %d", source, len(rows), want[0])
		}
	}
	if _, err := n.CreateMeasurements(ctx, []platform.Measurement{temperature(2, now.AddDate(0, 0, -5), 1)}); !errors.Is(err, api.ErrUnprocessable) {
		t.Errorf("older than its source keeps data: %v", err)
	}
	for shard := range ids.Shard(n.Env.Shards) {
		at, _ := n.Options.Door.Led(shard)
		if err := n.KeepShard(ctx, at); err != nil {
			t.Fatal(err)
		}
	}
	n.Rules = nil
	for source, want := range map[ids.Object]int64{1: 10, 2: 5} { // a rule for a source deletes
		if got := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{Source: source, HasSource: true}, api.Page{Size: 1, Total: true})).Total; got != want {
			t.Errorf("source %d has %d measurements, want %d", source, got, want)
		}
	}
}
