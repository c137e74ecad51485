package peers

import (
	"slices"
	"testing"
	"time"

	"dormouse/cluster/placement"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/api"
)

func TestDescribeRepair(t *testing.T) {
	blocked := func(remaining int, obstacle api.Finding) api.Repair {
		return api.Repair{State: "blocked", Remaining: remaining, Obstacle: obstacle}
	}
	for _, tc := range []struct {
		outage      placement.Outage
		after       time.Duration
		hasMajority bool
		want        api.Repair
	}{
		{placement.Outage{DownFor: time.Minute}, time.Hour, true, api.Repair{State: "waiting", StartsIn: 59 * 60}},
		{placement.Outage{}, 0, true, api.Repair{State: "off"}},
		{placement.Outage{}, time.Hour, false, blocked(0, repairObstacles[placement.NoMajority])},
		{placement.Outage{Lost: true, Remaining: 3}, time.Hour, true, api.Repair{State: "running", Remaining: 3}},
		{placement.Outage{Lost: true, Remaining: 3, Obstacle: placement.NoZone}, time.Hour, true, blocked(3, repairObstacles[placement.NoZone])},
		{placement.Outage{Lost: true}, 0, false, api.Repair{State: "done"}},
	} {
		if got := describeRepair(tc.outage, tc.after, tc.hasMajority); got != tc.want {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}

func TestARestoreLeavesOutTheOldMembers(t *testing.T) {
	for _, key := range [][]byte{(&Record{ID: 1}).key(), topologyKey, outagesKey, rebuildKey, differingKey} {
		row := records.Declared.Find(wire.ClassMeta, key)
		if row == nil || row.On[records.Restore].Fate != records.Drop {
			t.Errorf("a restored cluster would inherit the record %q, which is about nodes that it does not have", key)
		}
	}
}

func TestTheNewestReplicaNamesTheVotersOfAShardWithoutALeader(t *testing.T) {
	report := func(term uint64, voters ...ids.Node) placement.Report {
		return placement.Report{Replicas: []placement.Replica{{Group: shards.Status{Term: term, Voters: voters}}}}
	}
	views := []ShardView{{}, {Status: shards.Status{Voters: []ids.Node{1}}}, {Status: shards.Status{Shard: 1}, Wanted: []ids.Node{2, 3, 5}}}
	addRemoteVoters(views, map[ids.Node]placement.Report{2: report(4, 2, 3, 4), 3: report(5, 3, 4, 5), 6: report(6)}, []Record{{ID: 2}, {ID: 4, Removed: true}, {ID: 5}})
	if !slices.Equal(views[0].RemoteVoters, []ids.Node{3, 4, 5}) || views[1].RemoteVoters != nil || !slices.Equal(views[2].RemoteVoters, []ids.Node{5}) {
		t.Errorf("the views are %+v", views)
	}
}
