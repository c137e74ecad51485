package telemetry_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/groups"
	"dormouse/node/service/telemetry/telemetrytest"
	"dormouse/persistence/store"
)

// BenchmarkFirstPageOfAlarms makes the requests of the alarm page, which are the summary and the first page, when each of a
// million devices has an open alarm. The devices are in 200 groups, and the limited user sees a tenth of those.
func BenchmarkFirstPageOfAlarms(b *testing.B) {
	const shards, perShard, groupCount = 32, 31_250, 200
	disk, err := store.Open(store.Options{Dir: b.TempDir(), Shards: shards, LowSpace: -1, FullSpace: -1, BallastBytes: -1})
	check(b, err)
	defer disk.Close()
	start := func() *telemetrytest.Node {
		n := telemetrytest.NewSharded(shards, things{}, noLives)
		n.Disk = disk
		return n
	}
	random := rand.New(rand.NewPCG(1, 2))
	var groupIDs []ids.Object
	for range groupCount {
		groupIDs = append(groupIDs, ids.Object(random.Uint64()))
	}
	n := start()
	for shard := range ids.Shard(shards) {
		first := ids.Object(shard)<<59 | 1
		_, err = n.CreateAlarm(b.Context(), platform.Alarm{Source: first, Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: now})
		check(b, err)
		tenant, _, err := history.TenantOf(disk, shard, "")
		check(b, err)
		batches := make([]wire.ShardBatch, shards)
		for i := range batches {
			batches[i] = wire.ShardBatch{Shard: ids.Shard(i), Batch: new(wire.Batch)}
		}
		for range perShard - 1 {
			source := first | ids.Object(random.Uint64()>>5)
			at := now.Add(-time.Duration(random.IntN(86_400_000)) * time.Millisecond)
			a := series.Alarm{
				Type: "leak", Text: "Water has flowed all night", Created: at, Updated: at, Severity: series.Major, Status: series.Active,
				Count: 1, First: series.Key{Device: source, Time: at.UnixMilli()}, Time: at.UnixMilli(),
			}
			key := append(source.Append([]byte{byte(tenant >> 8), byte(tenant)}), a.Type...)
			batches[shard].Batch.Put(wire.ClassAlarm, key, a.Append(nil))
			group := groupIDs[random.IntN(groupCount)]
			for _, link := range []groups.Link{{Object: group, Relation: platform.ChildAssets, Other: source}, {Object: source, Relation: platform.AssetParents, Other: group}} {
				batches[n.Env.Shards.OfObject(link.Object)].Batch.Put(wire.ClassRelation, link.Key(), groups.Stamp(1).Append(nil))
			}
		}
		check(b, disk.Commit(batches, false))
	}
	for user, visible := range map[string][]ids.Object{"unlimited": nil, "limited": groupIDs[:groupCount/10]} {
		showPage := func(b *testing.B) {
			summary, err := n.AlarmGroupsIn(b.Context(), visible)
			check(b, err)
			list, err := n.Alarms(b.Context(), api.AlarmFilter{Statuses: openStatuses, Groups: visible, Revert: true}, api.Page{Size: 100, Total: true})
			if err != nil || len(list.Items) != 100 || list.Total != summary.Total {
				b.Fatalf("the page has %d of %d alarms, and the summary %d: %v", len(list.Items), list.Total, summary.Total, err)
			}
		}
		b.Run(user+", after a start", func(b *testing.B) {
			for b.Loop() {
				n = start()
				showPage(b)
			}
		})
		b.Run(user+", after a change", func(b *testing.B) {
			for b.Loop() {
				for shard := range ids.Object(shards) {
					a, err := n.CreateAlarm(b.Context(), platform.Alarm{Source: shard<<59 | 1, Type: "leak", Text: "Leak", Severity: series.Major, Status: series.Active, Time: now})
					check(b, err)
					_, err = n.UpdateAlarm(b.Context(), a.ID, platform.AlarmChange{Status: series.Acknowledged})
					check(b, err)
				}
				showPage(b)
			}
		})
	}
}

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
