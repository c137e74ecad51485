package app

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dormouse/cluster/shards"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/health"
	"dormouse/node/ops/peers"
	"dormouse/persistence/store"
)

// health returns the health model. For a single node, it has only that node's report.
func (a *App) health() health.Model {
	if a.peers != nil {
		return a.peers.Health()
	}
	return health.NewModel(1, a.describeHealth())
}

// describeHealth reports on the node's disk and replicas, without touching the disk.
func (a *App) describeHealth() health.Report {
	h := a.store.Health()
	r := health.Report{Node: a.self.ID, Name: a.name(), Room: &h.Room, Latency: h.Latency}
	r.Disk = health.Disk{IsFull: h.Space == store.Full, Hangs: h.Hangs, Failure: h.Failure, LostFile: h.LostFile, IsClogged: h.IsClogged}
	for _, d := range slices.Concat(h.Damage, h.Holes) {
		r.AddDamage(health.Damage{What: d.String(), Shards: d.Shards, AffectsNode: d.AffectsNode})
	}
	if obstacle := a.healing.obstacle.Load(); obstacle != nil {
		r.Obstacle = *obstacle
	}
	r.IsCopying = a.healing.isCopying.Load()
	results := a.scrub.State().Shards
	for _, shard := range a.store.Shards().All() {
		s, _ := a.engine.Status(shard)
		if s.Diverged != 0 {
			r.Diverged = append(r.Diverged, health.Diverged{Shard: shard, HasOtherHistory: s.Diverged == shards.ConflictingHistory})
		}
		if s.Leads && results[shard].IsDisputed {
			r.Disputed = append(r.Disputed, shard)
		}
	}
	return r
}

const probeDiskEvery = time.Second

// probeDisk keeps the figures of a member's disk and of its incoming copies current, until ctx ends.
func (a *App) probeDisk(ctx context.Context) {
	var advances int64
	var advancedAt time.Time
	for a.peers != nil && ctx.Err() == nil {
		a.store.Probe()
		if now := a.engine.Stats().Advances; now != advances {
			advances = now
			advancedAt = time.Now()
		}
		a.healing.isCopying.Store(time.Since(advancedAt) < peers.StallAfter)
		timing.Sleep(ctx, probeDiskEvery)
	}
}

// outOfService returns a condition that fails if the health model takes this node out of service, and otherwise none.
func (a *App) outOfService() []api.Condition {
	why := a.health().OutOfService(a.self.ID)
	if why == "" {
		return nil
	}
	f := api.Finding{
		Code: doctor.OutOfService, Sentence: fmt.Sprintf("Node %s is out of service, because %s.", a.name(), why),
		Cure: "Send devices and requests to the other nodes, as a load balancer does that checks /servez.",
	}
	return []api.Condition{{Name: "health", Detail: f.Sentence, Finding: f}}
}

func (a *App) measureFaults() {
	a.metrics.GaugesBy("node_fault", "1 while this node has a kind of fault that dormouse doctor explains, otherwise 0.", "kind", func() map[string]float64 {
		values := map[string]float64{}
		faults := a.health().Faults(a.self.ID)
		for _, kind := range health.Kinds {
			values[kind] = float64(bit(slices.Contains(faults, kind)))
		}
		return values
	})
	a.metrics.Gauge("scrub_age_seconds", "Time since this node began its last verification of all files, or since its first start.", func() float64 {
		state := a.scrub.State()
		return min(time.Since(state.Since), time.Since(state.Files.Began)).Seconds()
	})
}
