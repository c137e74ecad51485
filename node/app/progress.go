package app

import (
	"context"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/ops/health"
)

const (
	// transferSampleEvery is the interval at which a node samples its incoming transfers.
	transferSampleEvery = time.Second
	// shardSizeLifetime is how long the estimated size of a shard is reused.
	shardSizeLifetime = 30 * time.Second
	// maxMeasuredBytes limits the data that is read to measure small shards, in all shards together.
	maxMeasuredBytes = 128 << 20
)

// shardSize is a cached result of estimateShardSize.
type shardSize struct {
	bytes int64
	at    time.Time
}

// transferMeter measures the replicas that this node receives.
type transferMeter struct {
	mu    sync.Mutex
	meter health.ProgressMeter
}

// progressRequest asks a node for its health.RedundancyReport (docs/formats/calls.md).
type progressRequest struct {
	Sizes []string `json:"sizes,omitempty"` // the shards whose sizes the node should estimate
}

func (a *App) newProgressService() serviceEntry {
	return serviceEntry{Name: "progress of copying replicas", Run: a.sampleTransfers, Routes: admin.ProgressRoutes(a.readProgress)}
}

// sampleTransfers feeds the meter until ctx is done. A node that has received its own part of a job keeps its count
// until the other nodes have finished too.
func (a *App) sampleTransfers(ctx context.Context) {
	for timing.Sleep(ctx, transferSampleEvery) {
		if r := a.reportProgress(progressRequest{}); r.Received == 0 || len(r.Running) > 0 {
			continue
		}
		if layout, err := a.readLayout(ctx); err == nil && len(health.ListPendingShards(&layout)) == 0 {
			a.received.mu.Lock()
			a.received.meter.EndJob()
			a.received.mu.Unlock()
		}
	}
}

// reportProgress returns this node's contribution to the cluster's progress. It omits sizes that it cannot estimate.
func (a *App) reportProgress(request progressRequest) health.RedundancyReport {
	sizes := map[string]int64{}
	running := map[string]int64{}
	for _, shard := range a.env.Shards.All() {
		if name := api.ShardName(shard); slices.Contains(request.Sizes, name) {
			if size, err := a.estimateShardSize(shard); err == nil {
				sizes[name] = size
			}
		}
	}
	a.received.mu.Lock()
	defer a.received.mu.Unlock()
	for _, t := range a.engine.Transfers() {
		name := api.ShardName(t.Shard)
		if t.Incoming {
			running[name] = t.Done
		}
		if t.Total > 0 {
			sizes[name] = max(sizes[name], t.Total) // Total misses the writes that are still in memory
		}
	}
	report := a.received.meter.Observe(time.Now(), a.engine.Stats().Copied, running)
	report.Sizes = sizes
	return report
}

// estimateShardSize returns the uncompressed size of a local replica. The store's estimate misses the writes that
// are still in memory, which can be most of a small shard, so a small shard is measured by reading it.
func (a *App) estimateShardSize(shard ids.Shard) (int64, error) {
	if cached, found := a.shardSizes.Load(shard); found && time.Since(cached.(shardSize).at) < shardSizeLifetime {
		return cached.(shardSize).bytes, nil
	}
	size, err := a.store.StateBytes(shard)
	if err != nil {
		return 0, err
	}
	if limit := maxMeasuredBytes / int64(a.env.Shards); size < limit {
		const recordHeader = 4 // approximately, in a wire.Batch
		size = 0
		for _, class := range wire.StateClasses {
			if err := a.store.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
				size += int64(recordHeader + len(key) + len(value))
				return size < limit
			}); err != nil {
				return 0, err
			}
		}
	}
	a.shardSizes.Store(shard, shardSize{size, time.Now()})
	return size, nil
}

// readProgress asks all nodes in parallel for their reports, and each leader for the sizes of its pending shards.
func (a *App) readProgress(ctx context.Context) (health.Progress, error) {
	layout, err := a.readLayout(ctx)
	if err != nil {
		return health.Progress{}, err
	}
	pending := health.ListPendingShards(&layout)
	answers := make([]*health.RedundancyReport, len(layout.Nodes))
	var asking sync.WaitGroup
	for i, n := range layout.Nodes {
		if n.State == "joining" || n.State == "foreign" {
			continue
		}
		var request progressRequest
		for _, s := range layout.Shards {
			if s.Leader == n.Name && slices.Contains(pending, s.Shard) {
				request.Sizes = append(request.Sizes, s.Shard)
			}
		}
		asking.Go(func() { answers[i] = processes{a}.ask(ctx, n, processRequest{Progress: &request}).Progress })
	}
	asking.Wait()
	reports := map[string]health.RedundancyReport{}
	for i, report := range answers {
		if report != nil {
			reports[layout.Nodes[i].Name] = *report
		}
	}
	var withoutRoom []string
	nodes := a.health()
	for id, report := range nodes.Reports {
		if len(nodes.WithoutRoom(id)) > 0 {
			withoutRoom = append(withoutRoom, report.Name)
		}
	}
	return health.SumProgress(&layout, reports, withoutRoom), nil
}

// readLayout returns the nodes, and the shards as their leaders describe them.
func (a *App) readLayout(ctx context.Context) (layout api.Layout, err error) {
	layout.Nodes, err = a.cluster().Nodes(ctx)
	if err == nil {
		layout.Shards, err = a.cluster().Shards(ctx)
	}
	return layout, err
}
