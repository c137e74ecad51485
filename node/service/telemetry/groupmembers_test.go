package telemetry_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/service/telemetry/telemetrytest"
)

// addToGroup stores both sides of a group membership.
func addToGroup(t *testing.T, n *telemetrytest.Node, member, group ids.Object) {
	storeLink(t, n, groups.Link{Object: group, Relation: platform.ChildAssets, Other: member})
	storeLink(t, n, groups.Link{Object: member, Relation: platform.AssetParents, Other: group})
}

func storeLink(t *testing.T, n *telemetrytest.Node, link groups.Link) {
	err := n.Do(n.Env.Shards.OfObject(link.Object), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
		fx.Batch.Put(wire.ClassRelation, link.Key(), groups.Stamp(1).Append(nil))
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
}

func raiseLeak(t *testing.T, n *telemetrytest.Node, source ids.Object) {
	must[platform.Alarm](t)(n.CreateAlarm(t.Context(), platform.Alarm{
		Source: source, Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: now,
	}))
}

func inGroups(groups []ids.Object, statuses ...series.Status) api.AlarmFilter {
	return api.AlarmFilter{ReportFilter: api.ReportFilter{Groups: groups}, Statuses: statuses}
}

func TestAlarmsAreSelectedByGroup(t *testing.T) {
	n, ctx := newNode(), t.Context()
	north, south := spread(6), spread(7)
	for source := 1; source <= 6; source++ {
		raiseLeak(t, n, spread(source))
	}
	for member, groups := range map[int][]ids.Object{1: {north}, 2: {north, south}, 3: {south}, 4: {south}} {
		for _, group := range groups {
			addToGroup(t, n, spread(member), group)
		}
	}
	onlyNorth := []ids.Object{north}

	want := func(f api.AlarmFilter, want string) {
		t.Helper()
		var sources []int
		var total int64
		for page := (api.Page{Size: 1, Total: true}); ; {
			list := must[api.List[platform.Alarm]](t)(n.Alarms(ctx, f, page))
			for _, a := range list.Items {
				sources = append(sources, int(a.Source&0xff))
			}
			if total, page.Cursor = list.Total, list.Cursor; page.Cursor == "" {
				break
			}
		}
		if slices.Sort(sources); fmt.Sprint(sources) != want || total != int64(len(sources)) {
			t.Errorf("%v %v: sources %v of %d, want %s", f.Groups, f.Statuses, sources, total, want)
		}
	}
	for _, c := range []struct {
		groups  []ids.Object
		sources string
		total   int64
	}{
		{nil, "[1 2 3 4 5 6]", 6},
		{[]ids.Object{}, "[]", 0},
		{onlyNorth, "[1 2 6]", 3}, // 6 is the group itself
		{[]ids.Object{south, north}, "[1 2 3 4 6]", 5},
	} {
		want(inGroups(c.groups), c.sources)
		if summary := must[api.AlarmGroups](t)(n.AlarmGroupsIn(ctx, c.groups)); summary.Total != c.total {
			t.Errorf("%v: the summary counts %d alarms, want %d", c.groups, summary.Total, c.total)
		}
	}
	for _, groups := range [][]ids.Object{{}, {south}} {
		if _, err := n.UpdateAlarms(ctx, inGroups(groups), series.Cleared); err != nil {
			t.Fatal(err)
		}
	}
	want(inGroups(nil, series.Active), "[1 5 6]")
	want(inGroups(onlyNorth, series.Cleared), "[2]")
}

// With many sources in one shard, the memberships are read in one scan instead of one by one.
func TestManyAlarmsAreSelectedByGroup(t *testing.T) {
	n, group := newNode(), spread(7)
	for i := range ids.Object(600) {
		source := i<<8 | 1
		if raiseLeak(t, n, source); i%3 == 0 {
			addToGroup(t, n, source, group)
		}
	}
	list, err := n.Alarms(t.Context(), inGroups([]ids.Object{group}), api.Page{Size: 1, Total: true})
	if err != nil || list.Total != 200 {
		t.Errorf("%d alarms, want 200: %v", list.Total, err)
	}
}

func TestTheAlarmsOfASmallGroupAreListedWithoutReadingOthers(t *testing.T) {
	n, group, disk := newNode(), spread(7), new(countingDisk)
	n.Disk = disk
	for i := range ids.Object(2000) {
		source := i%4<<62 | i<<8 | 1
		raiseLeak(t, n, source)
		if i < 10 {
			addToGroup(t, n, source, group)
		} else if i == 10 { // only the group's side still names this former member
			storeLink(t, n, groups.Link{Object: group, Relation: platform.ChildAssets, Other: source})
		}
	}
	disk.read.Store(0)
	list := must[api.List[platform.Alarm]](t)(n.Alarms(t.Context(), inGroups([]ids.Object{group}), api.Page{Size: 20, Total: true}))
	summary := must[api.AlarmGroups](t)(n.AlarmGroupsIn(t.Context(), []ids.Object{group}))
	if len(list.Items) != 10 || list.Total != 10 || summary.Total != 10 {
		t.Errorf("%d alarms of %d are listed and %d are summarized, want 10", len(list.Items), list.Total, summary.Total)
	}
	if read := disk.read.Load(); read > 200 {
		t.Errorf("10 alarms took %d reads, want at most 200", read)
	}
}

func TestTheAlarmsOfALargeGroupAreListed(t *testing.T) {
	n, group := newNode(), spread(7)
	for i := range ids.Object(6000) {
		source := i<<8 | 1
		if i%1000 != 0 {
			addToGroup(t, n, source, group)
		}
		if i%500 == 0 {
			raiseLeak(t, n, source)
		}
	}
	list, err := n.Alarms(t.Context(), inGroups([]ids.Object{group}), api.Page{Size: 20})
	if err != nil || len(list.Items) != 6 {
		t.Errorf("%d alarms, want 6: %v", len(list.Items), err)
	}
}
