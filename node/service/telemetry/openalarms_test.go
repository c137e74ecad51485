package telemetry_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"sync"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/telemetrytest"
)

var openStatuses = []series.Status{series.Active, series.Acknowledged}

func alarmSource(i int) ids.Object { return ids.Object(i)%4<<62 | ids.Object(i)<<8 | 1 }

func TestOpenAlarmsAreListedAndSummarizedWithoutReadingOthers(t *testing.T) {
	n, ctx, disk := newNode(), t.Context(), new(countingDisk)
	n.Disk = disk
	raise := func(i int, at time.Time) {
		must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{
			Source: alarmSource(i), Type: fmt.Sprint("type", i%5), Text: "Leak", Severity: series.Severity(1 + i%3), Status: series.Active, Time: at,
		}))
	}
	for i := range 3000 {
		raise(i, now.Add(-time.Duration(1+i*7%3000)*time.Second))
	}
	must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
	for total, f := range map[int64]api.AlarmFilter{
		3000: {Statuses: openStatuses},
		1200: {ReportFilter: api.ReportFilter{Types: []string{"type0", "type1"}}},
		1000: {Statuses: openStatuses, Severities: []series.Severity{series.Major}},
		600:  {Statuses: openStatuses, ReportFilter: api.ReportFilter{Types: []string{"type2"}}},
		0:    {Statuses: []series.Status{series.Cleared}},
	} {
		page := api.Page{Size: 10, Total: true}
		for i := range 20 {
			raise(i, now)
			disk.read.Store(0)
			list := must[api.List[platform.Alarm]](t)(n.Alarms(ctx, f, page))
			if read := disk.read.Load(); list.Total != total || len(list.Items) != min(10, int(total)) || read > 150 {
				t.Fatalf("page %d has %d of %d alarms and took %d reads, want a total of %d and at most 150 reads", i, len(list.Items), list.Total, read, total)
			}
			page.Cursor = list.Cursor
		}
		must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
	}
	disk.read.Store(0)
	summary := must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
	if read := disk.read.Load(); summary.Total != 3000 || read > 100 {
		t.Errorf("the summary has %d alarms and took %d reads, want 3000 alarms and at most 100 reads", summary.Total, read)
	}
}

func allAlarmPages(t *testing.T, n *telemetrytest.Node, f api.AlarmFilter) (pages []api.List[platform.Alarm]) {
	for page := (api.Page{Size: 50, Total: true}); len(pages) == 0 || page.Cursor != ""; {
		list := must[api.List[platform.Alarm]](t)(n.Alarms(t.Context(), f, page))
		pages = append(pages, list)
		page.Cursor = list.Cursor
	}
	return pages
}

// The alarms of a small group are read from the store, so a group of all sources shows what the tables must return.
func TestTablesOfOpenAlarmsAgreeWithTheStore(t *testing.T) {
	n, ctx, random := newNode(), t.Context(), rand.New(rand.NewPCG(1, 2))
	const sources = 200
	everyone := []ids.Object{spread(7)}
	for i := range sources {
		addToGroup(t, n, alarmSource(i), everyone[0])
	}
	raise := func(source int, alarmType string) platform.Alarm {
		return must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{
			Source: alarmSource(source), Type: alarmType, Text: fmt.Sprint(random.IntN(2)), Severity: series.Severity(1 + random.IntN(2)),
			Status: series.Active, Time: now.Add(-time.Duration(random.IntN(20)) * time.Second),
		}))
	}
	for i := range 600 { // one shard has more types than a summary lists
		raise(4*random.IntN(sources/4), fmt.Sprint("rare", i))
		raise(random.IntN(sources), fmt.Sprint("common", random.IntN(3)))
	}
	for round := range 24 {
		for range 10 {
			a := raise(random.IntN(sources), fmt.Sprint("common", random.IntN(3)))
			change := platform.AlarmChange{Status: series.Status(random.IntN(4)), Severity: series.Severity(random.IntN(3))}
			must[platform.Alarm](t)(n.UpdateAlarm(ctx, a.ID, change))
		}
		if round == 10 {
			err := n.Do(1, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
				fx.Batch.DeleteRange(wire.ClassAlarm, []byte{0}, []byte{0xff})
			}, nil)
			if err != nil {
				t.Fatal(err)
			}
		}
		f := []api.AlarmFilter{
			{Statuses: openStatuses},
			{Statuses: openStatuses[1:]},
			{},
			{Statuses: []series.Status{series.Acknowledged, series.Cleared}},
			{Statuses: openStatuses, Severities: []series.Severity{series.Major}, ReportFilter: api.ReportFilter{Types: []string{"common1"}}},
			{Statuses: openStatuses, ReportFilter: api.ReportFilter{At: api.Span{From: now.Add(-9 * time.Second), To: now.Add(-3 * time.Second)}}},
		}[round/2%6]
		f.Revert = round%2 == 0
		got := allAlarmPages(t, n, f)
		f.Groups = everyone
		if want := allAlarmPages(t, n, f); !reflect.DeepEqual(got, want) {
			t.Fatalf("round %d: the pages are %+v, want %+v", round, got, want)
		}
		summary := must[api.AlarmGroups](t)(n.AlarmGroups(ctx))
		if want := must[api.AlarmGroups](t)(n.AlarmGroupsIn(ctx, everyone)); !reflect.DeepEqual(summary, want) {
			t.Fatalf("round %d: the summary is %+v, want %+v", round, summary, want)
		}
	}
}

// commitHook calls during after a commit has become visible, and before the service is told of it.
type commitHook struct {
	countingDisk
	during func()
}

func (d *commitHook) Commit(batches []wire.ShardBatch, durable bool) error {
	defer d.during()
	return d.countingDisk.Commit(batches, durable)
}

type clonedSnapshot struct{ *storetest.Store }

func (clonedSnapshot) Close() error { return nil }

func TestAnAlarmIsListedOnceWhileItsStatusChanges(t *testing.T) {
	n, ctx, disk := newNode(), t.Context(), &commitHook{during: func() {}}
	n.Disk = disk
	beforeSnapshot := func() {}
	n.Snapshot = func() (telemetry.Snapshot, error) {
		beforeSnapshot()
		return clonedSnapshot{disk.Clone()}, nil
	}
	alarm := must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{
		Source: alarmSource(4), Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: now,
	}))
	wantOnce := func(status series.Status) {
		list, err := n.Alarms(ctx, api.AlarmFilter{}, api.Page{Size: 10})
		if err != nil || len(list.Items) != 1 || list.Items[0].Status != status {
			t.Errorf("the list has %+v and the error %v, want one alarm with the status %v", list.Items, err, status)
		}
	}
	change := func(status series.Status) {
		_, err := n.UpdateAlarm(ctx, alarm.ID, platform.AlarmChange{Status: status})
		if err != nil {
			t.Error(err)
		}
	}
	for _, status := range []series.Status{series.Cleared, series.Active} {
		beforeSnapshot = sync.OnceFunc(func() { change(status) })
		wantOnce(status)
	}
	for _, status := range []series.Status{series.Cleared, series.Active} {
		disk.during = func() { wantOnce(status) }
		change(status)
	}
}

func TestLargeGroupsAreNotReadAgainUntilTheyChange(t *testing.T) {
	const sources = 8000
	n, ctx, disk := newNode(), t.Context(), new(countingDisk)
	n.Disk = disk
	group, other := spread(7), spread(8)
	for i := range sources {
		raiseLeak(t, n, alarmSource(i))
		addToGroup(t, n, alarmSource(i), []ids.Object{group, group, group, group, other}[i%5])
	}
	expect := func(total, mostReads int64) {
		t.Helper()
		disk.read.Store(0)
		list := must[api.List[platform.Alarm]](t)(n.Alarms(ctx, api.AlarmFilter{Statuses: openStatuses, Groups: []ids.Object{group}}, api.Page{Size: 10, Total: true}))
		if read := disk.read.Load(); list.Total != total || read > mostReads {
			t.Errorf("the total is %d after %d reads, want %d after at most %d", list.Total, read, total, mostReads)
		}
	}
	const members, toLearnTheSize = sources * 4 / 5, 6000 // see CandidatesOf
	expect(members, 4*sources)
	expect(members, toLearnTheSize)
	addToGroup(t, n, alarmSource(4), group)
	expect(members+1, 4*sources)
	err := n.Do(n.Env.Shards.OfObject(alarmSource(1)), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) { groups.Drop(&fx.Batch, alarmSource(1)) }, nil)
	if err != nil {
		t.Fatal(err)
	}
	expect(members, 4*sources)
}
