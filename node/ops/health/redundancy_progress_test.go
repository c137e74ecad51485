package health

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
)

func TestProgress(t *testing.T) {
	leader := RedundancyReport{Sizes: map[string]int64{"0": 100, "1": 200, "2": 400}}
	halfway := RedundancyReport{Received: 150, Rate: 10, Running: []string{"1"}, Positions: map[string]int64{"1": 50}}
	const up, join = "up up up up up", "abc abd//abd abc/d/abd/d abc//abd"
	type reports = map[string]RedundancyReport
	for name, tc := range map[string]struct {
		nodes, shards string
		reports       reports
		want          string
	}{
		"finished": {up, "abc abd//abd", reports{"d": {Received: 100}}, ""},
		"one shard done, one running, one waiting": {up, join, reports{"a": leader, "d": halfway},
			"Copying 2 more replicas to d: 150 B of about 700 B done, about 55 s left."},
		"another receiver has finished": {up, join, reports{"a": leader, "d": halfway, "e": {Received: 100, Rate: 99}},
			"250 B of about 800 B done, about 55 s left."},
		"two receivers": {up, "abc abc//abd abc//abe", reports{"a": leader, "d": {Rate: 10}, "e": {Rate: 10}},
			"to d, e: 0 B of about 300 B done, about 20 s left."},
		"only the promotion remains": {up, "abc abc/d/abd", reports{"a": leader, "d": {Received: 90, Rate: 9}}, "90 B of about 90 B done, about 1 s"},
		"a voter copies a snapshot":  {up, "abc abd//abd abd//abd/d", reports{"a": leader, "d": halfway}, "1 more replica to d: 150 B of about 300 B"},
		"not started":                {up, join, reports{"a": leader, "d": {}}, "not known yet"},
		"a dead receiver":            {"up up up down", join, reports{"a": leader}, "cannot finish while d is down"},
		"an old leader":              {up, join, reports{"d": halfway}, "replicas to d. The time left is unknown"},
		"an old receiver":            {up, join, reports{"a": leader}, "do not report"},
	} {
		if got := SumProgress(layout(tc.nodes, tc.shards), tc.reports, nil).Describe(); !strings.Contains(got, tc.want) || tc.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestProgressNamesAReceiverWithoutRoom(t *testing.T) {
	reports := map[string]RedundancyReport{"a": {Sizes: map[string]int64{"0": 100}}, "d": {Rate: 10}}
	got := SumProgress(layout("up up up up", "abc abc//abd"), reports, []string{"b", "d"}).Describe()
	if !strings.HasSuffix(got, "This cannot finish while d is down or out of disk space.") {
		t.Error(got)
	}
}

func TestMeter(t *testing.T) {
	var m ProgressMeter
	expect := func(what string, second, copied int64, running map[string]int64, received, rate int64) {
		if r := m.Observe(time.Unix(second, 0), copied, running); r.Received != received || r.Rate != rate {
			t.Errorf("%s: got %+v, want %d bytes at %d a second", what, r, received, rate)
		}
	}
	expect("idle", 0, 0, nil, 0, 0)
	expect("still idle", 10, 0, nil, 0, 0)
	expect("copying", 11, 100, map[string]int64{"0": 100}, 100, 100)
	expect("transfers between two samples", 12, 300, nil, 300, 150)
	expect("comparing", 13, 300, map[string]int64{"2": 300}, 600, 200)
	expect("starting over", 14, 340, map[string]int64{"2": 40}, 640, 160)
	expect("stalled", 34, 340, map[string]int64{"2": 40}, 640, 0)
	m.EndJob()
	expect("the next job", 35, 350, nil, 10, 0)
}

// Nodes of different releases exchange reports.
func TestReportBytes(t *testing.T) {
	got, err := json.Marshal(RedundancyReport{1, 2, []string{"0"}, map[string]int64{"0": 3}, map[string]int64{"0": 4}})
	if err != nil || string(got) != `{"received":1,"rate":2,"running":["0"],"positions":{"0":3},"sizes":{"0":4}}` {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestDescribeRepairs(t *testing.T) {
	for want, repair := range map[string]api.Repair{
		"starts in about 25 min":                  {State: api.RepairWaiting, StartsIn: 1500},
		"3 replicas left":                         {State: api.RepairRunning, Remaining: 3},
		"will not be possible. No node. Add one.": {State: api.RepairWaiting, Obstacle: api.Finding{Code: api.FindingRepairNoNode, Sentence: "No node.", Cure: "Add one."}},
		"blocked. No room. Add a disk.":           {State: api.RepairBlocked, Obstacle: api.Finding{Sentence: "No room.", Cure: "Add a disk."}},
		"node b is done":                          {State: api.RepairDone},
		"--repair-after is off":                   {State: api.RepairOff},
	} {
		if got := DescribeRepairs([]api.Node{{Name: "a"}, {Name: "b", Repair: repair}}); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
