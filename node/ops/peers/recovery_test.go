package peers

import (
	"testing"

	"dormouse/cluster/placement"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

func TestOnlyTheNewestReplicaRecoversAShard(t *testing.T) {
	reports := map[ids.Node]placement.Report{}
	for n, applied := range map[ids.Node][]uint64{1: {7, 9, 5}, 2: {7, 8, 4}, 3: {6, 8, 6}} {
		var report placement.Report
		for shard, index := range applied {
			report.Replicas = append(report.Replicas, placement.Replica{Group: shards.Status{Shard: ids.Shard(shard)}, Applied: index})
		}
		reports[n] = report
	}
	for shard, want := range []ids.Node{2, 1, 3, 2} {
		if got := newestReplica(reports, ids.Shard(shard), 2); got != want {
			t.Errorf("shard %d: node %d, want %d", shard, got, want)
		}
	}
}
