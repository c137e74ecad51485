package peers

import (
	"context"
	"slices"
	"sync"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/health"
	"dormouse/persistence/store"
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

// Transfers measures the replicas that this node receives, and adds up the figures of all nodes to tell an operator
// how long the copying will take.
type Transfers struct {
	Store   *store.Store
	Engine  *shards.Engine
	Cluster api.Cluster
	Health  func() health.Model
	// Ask returns the result of Report on the given node, or nil if the node does not respond.
	Ask func(context.Context, api.Node, ProgressRequest) *health.RedundancyReport

	sizes sync.Map // shardSize by ids.Shard

	mu    sync.Mutex // guards meter
	meter health.ProgressMeter
}

// ProgressRequest asks a node for its health.RedundancyReport (docs/formats/calls.md).
type ProgressRequest struct {
	Sizes []string `json:"sizes,omitempty"` // the shards whose sizes the node should estimate
}

// Run feeds the meter until ctx is done. A node that has received its own part of a job keeps its count
// until the other nodes have finished too.
func (t *Transfers) Run(ctx context.Context) {
	for timing.Sleep(ctx, transferSampleEvery) {
		if r := t.Report(ProgressRequest{}); r.Received == 0 || len(r.Running) > 0 {
			continue
		}
		if layout, err := t.readLayout(ctx); err == nil && len(health.ListPendingShards(&layout)) == 0 {
			t.mu.Lock()
			t.meter.EndJob()
			t.mu.Unlock()
		}
	}
}

// Report returns this node's contribution to the cluster's progress. It omits sizes that it cannot estimate.
func (t *Transfers) Report(request ProgressRequest) health.RedundancyReport {
	sizes := map[string]int64{}
	running := map[string]int64{}
	for _, shard := range t.Store.Shards().All() {
		if name := api.ShardName(shard); slices.Contains(request.Sizes, name) {
			if size, err := t.estimateShardSize(shard); err == nil {
				sizes[name] = size
			}
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, transfer := range t.Engine.Transfers() {
		name := api.ShardName(transfer.Shard)
		if transfer.Incoming {
			running[name] = transfer.Done
		}
		if transfer.Total > 0 {
			sizes[name] = max(sizes[name], transfer.Total) // Total misses the writes that are still in memory
		}
	}
	report := t.meter.Observe(time.Now(), t.Engine.Stats().Copied, running)
	report.Sizes = sizes
	return report
}

// estimateShardSize returns the uncompressed size of a local replica. The store's estimate misses the writes that
// are still in memory, which can be most of a small shard, so a small shard is measured by reading it.
func (t *Transfers) estimateShardSize(shard ids.Shard) (int64, error) {
	if cached, found := t.sizes.Load(shard); found && time.Since(cached.(shardSize).at) < shardSizeLifetime {
		return cached.(shardSize).bytes, nil
	}
	size, err := t.Store.StateBytes(shard)
	if err != nil {
		return 0, err
	}
	if limit := maxMeasuredBytes / int64(t.Store.Shards()); size < limit {
		const recordHeader = 4 // approximately, in a wire.Batch
		size = 0
		for _, class := range wire.StateClasses {
			if err := t.Store.Scan(shard, class, nil, nil, false, func(key, value []byte) bool {
				size += int64(recordHeader + len(key) + len(value))
				return size < limit
			}); err != nil {
				return 0, err
			}
		}
	}
	t.sizes.Store(shard, shardSize{size, time.Now()})
	return size, nil
}

// Progress asks all nodes in parallel for their reports, and each leader for the sizes of its pending shards.
func (t *Transfers) Progress(ctx context.Context) (health.Progress, error) {
	layout, err := t.readLayout(ctx)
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
		var request ProgressRequest
		for _, s := range layout.Shards {
			if s.Leader == n.Name && slices.Contains(pending, s.Shard) {
				request.Sizes = append(request.Sizes, s.Shard)
			}
		}
		asking.Go(func() { answers[i] = t.Ask(ctx, n, request) })
	}
	asking.Wait()
	reports := map[string]health.RedundancyReport{}
	for i, report := range answers {
		if report != nil {
			reports[layout.Nodes[i].Name] = *report
		}
	}
	var withoutRoom []string
	nodes := t.Health()
	for id, report := range nodes.Reports {
		if len(nodes.WithoutRoom(id)) > 0 {
			withoutRoom = append(withoutRoom, report.Name)
		}
	}
	return health.SumProgress(&layout, reports, withoutRoom), nil
}

// readLayout returns the nodes, and the shards as their leaders describe them.
func (t *Transfers) readLayout(ctx context.Context) (layout api.Layout, err error) {
	layout.Nodes, err = t.Cluster.Nodes(ctx)
	if err == nil {
		layout.Shards, err = t.Cluster.Shards(ctx)
	}
	return layout, err
}
