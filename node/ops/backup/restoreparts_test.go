package backup

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/seedtest"
)

func TestParsePart(t *testing.T) {
	for text, want := range map[string]RestorePart{
		"1/2": {1, 2}, "256/256": {256, 256},
		"": {}, "2": {}, "0/3": {}, "4/3": {}, "1/1": {}, "-1/3": {}, "1/257": {}, "1/3/5": {}, "1/3x": {},
	} {
		if got, err := ParseRestorePart(text); got != want || (err == nil) != want.IsValid() {
			t.Errorf("%q gives %v, %v", text, got, err)
		}
	}
}

var noon = time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)

func reportOf(n int) report {
	return report{
		PartRecord: PartRecord{Part: RestorePart{n, 3}, Cluster: "c1", Backup: noon, SystemDigest: "d1", Summary: []byte(`{"sessions":1}`)},
		ID:         ids.Node(n), Name: fmt.Sprint("n", n), Address: netip.MustParseAddrPort(fmt.Sprint("127.0.0.1:", n)), Reads: [2]int{1, 6},
	}
}

func TestFormats(t *testing.T) {
	for want, value := range map[string]any{
		`{"part":{"number":2,"count":3},"cluster":"c1","backup":"2027-01-01T12:00:00Z","flags":"","systemDigest":"d1",` +
			`"summary":{"sessions":1},"id":2,"name":"n2","zone":"","address":"127.0.0.1:2","reads":[1,6]}`: reportOf(2),
		`{"obstacles":"x","founding":{"members":[1,2],"system":"AQ=="},"rejected":true}`: answer{"x", &founding{[]ids.Node{1, 2}, []byte{1}}, true},
	} {
		if got, err := json.Marshal(value); string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestRollCallNamesWhatIsWrong(t *testing.T) {
	for want, spoil := range map[string]func(*report){
		"n3 has a backup of the cluster c2":                    func(r *report) { r.Cluster = "c2" },
		"n3 has the backup of 2027-01-01T12:00:00.001Z":        func(r *report) { r.Backup = noon.Add(time.Millisecond) },
		"n3 has part 3/4, but node n1 has part 1/3":            func(r *report) { r.Part.Count = 4 },
		"n3 was restored with --drop-sessions":                 func(r *report) { r.Flags = "--drop-sessions" },
		"different seal keys":                                  func(r *report) { r.MissingKey = "01020304" },
		"different keys in their --cluster-key-file":           func(r *report) { r.ClusterKeys = "#01020304" },
		"different system data":                                func(r *report) { r.SystemDigest = "d2" },
		"n1 and n3 both have part 1/3":                         func(r *report) { r.Part.Number = 1 },
		"n2 and n3 both have part 2/3. Missing parts: 3 (of 3": func(r *report) { r.Part.Number, r.ID = 2, 2 },
		"both have the name n2":                                func(r *report) { r.Name = "n2" },
	} {
		c, third := newRollCall(reportOf(1)), reportOf(3)
		spoil(&third)
		c.note(noon, reportOf(2))
		c.note(noon, third)
		if all, obstacles := c.decide(noon); all != nil || !strings.Contains(obstacles, want) {
			t.Errorf("got %q, want %q", obstacles, want)
		}
		c.note(noon, reportOf(3))
		if all, obstacles := c.decide(noon); len(all) != 3 {
			t.Errorf("after %q was corrected: %s", want, obstacles)
		}
	}
}

func TestAStoppedNodeDoesNotCount(t *testing.T) {
	c := newRollCall(reportOf(1))
	for _, step := range []struct {
		second, reports int
		want            string
	}{
		{0, 2, "Missing parts: 3"}, {1, 3, "confirming"}, {2, 3, "confirming"}, {6, 3, "Missing parts: 2"}, {7, 2, "confirming"}, {8, 3, ""},
	} {
		now := noon.Add(time.Duration(step.second) * time.Second)
		c.note(now, reportOf(step.reports))
		if all, obstacles := c.decide(now); (all != nil) != (step.want == "") || !strings.Contains(obstacles, step.want) {
			t.Errorf("%+v: %d parts, %q", step, len(all), obstacles)
		}
	}
}

// The planner runs again whenever a node starts late, and must then move nothing either.
func TestNoRestoredShardHasToMove(t *testing.T) {
	random, rounds := seedtest.Rand(t), 3000
	if testing.Short() {
		rounds = 200
	}
	for range rounds {
		nodes, zones, shards := make([]ring.Node, 2+random.IntN(12)), 1+random.IntN(5), ids.Shards(1+random.IntN(64))
		for i := range nodes {
			nodes[i] = ring.Node{ID: ids.Node(random.Uint64() | 1), Zone: fmt.Sprint(random.IntN(zones))}
		}
		first, err := firstTopology(nodes, shards)
		if err != nil {
			t.Fatal(err)
		}
		next, err := ring.Replan(first, nodes)
		if err != nil {
			t.Fatal(err)
		}
		for shard, holders := range first.Shards {
			leader := slices.IndexFunc(nodes, func(n ring.Node) bool { return n.ID == holders.Leader() })
			if !(RestorePart{leader + 1, len(nodes)}).Holds(ids.Shard(shard)) || len(holders) != min(3, len(nodes)) ||
				!slices.Equal(slices.Sorted(slices.Values(holders)), slices.Sorted(slices.Values(next.Shards[shard]))) {
				t.Fatalf("on %v, shard %d of %d is planned for %v, and then for %v", nodes, shard, shards, holders, next.Shards[shard])
			}
		}
	}
}
