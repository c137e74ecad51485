package repair

import (
	"context"
	"slices"
	"time"

	"dormouse/cluster/shards"
	"dormouse/internal/util/timing"
	"dormouse/node/ops/health"
	"dormouse/persistence/store"
)

// Describe reports on the node's disk and replicas, without touching the disk.
func (r *SelfRepair) Describe() health.Report {
	h := r.Store.Health()
	report := health.Report{Node: r.Self, Name: r.Name, Room: &h.Room, Latency: h.Latency}
	report.Disk = health.Disk{IsFull: h.Space == store.Full, Hangs: h.Hangs, Failure: h.Failure, LostFile: h.LostFile, IsClogged: h.IsClogged}
	for _, d := range slices.Concat(h.Damage, h.Holes) {
		report.AddDamage(health.Damage{What: d.String(), Shards: d.Shards, AffectsNode: d.AffectsNode})
	}
	if obstacle := r.obstacle.Load(); obstacle != nil {
		report.Obstacle = *obstacle
	}
	report.IsCopying = r.isCopying.Load()
	results := r.Scrub.State().Shards
	for _, shard := range r.Store.Shards().All() {
		s, _ := r.Engine.Status(shard)
		if s.Diverged != 0 {
			report.Diverged = append(report.Diverged, health.Diverged{Shard: shard, HasOtherHistory: s.Diverged == shards.ConflictingHistory})
		}
		if s.Leads && results[shard].IsDisputed {
			report.Disputed = append(report.Disputed, shard)
		}
	}
	return report
}

const probeDiskEvery = time.Second

// ProbeDisk keeps the figures of a member's disk and of its incoming copies current, until ctx ends. A copy
// that has not advanced for stallAfter does not count as running.
func (r *SelfRepair) ProbeDisk(ctx context.Context, stallAfter time.Duration) {
	var advances int64
	var advancedAt time.Time
	for r.Cluster != nil && ctx.Err() == nil {
		r.Store.Probe()
		if now := r.Engine.Stats().Advances; now != advances {
			advances = now
			advancedAt = time.Now()
		}
		r.isCopying.Store(time.Since(advancedAt) < stallAfter)
		timing.Sleep(ctx, probeDiskEvery)
	}
}
