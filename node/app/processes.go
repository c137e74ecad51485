package app

import (
	"context"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/health"
	"dormouse/node/ops/metrics"
	"dormouse/node/ops/peers"
	"dormouse/node/ops/repair"
	"dormouse/node/ops/sealkeys"
)

// vitalsEvery is the interval at which the node records its load and the state of the other nodes.
const vitalsEvery = 2 * time.Second

// ErrStopAsked is the error that [App.Failed] delivers when a user has asked the node to stop. It does not
// indicate a failure.
var ErrStopAsked = errors.New("the node was asked to stop")

// recordVitals periodically records the node's resource usage and the state of the cluster's nodes, until
// ctx is done.
func (a *App) recordVitals(ctx context.Context) {
	for range timing.NowAndTicks(ctx.Done(), vitalsEvery) {
		r := metrics.ReadProcess()
		disk := a.store.Metrics()
		r.Data = disk.DiskBytes
		r.Free = disk.Available
		if a.sockets != nil {
			r.Datagrams = a.sockets.Stats().Received
		}
		var err error
		r.Nodes, err = a.cluster().Nodes(ctx)
		if err == nil { // on failure, the web pages show the same error
			a.vitals.Record(r)
		}
	}
}

// newProcesses connects the status and stop requests between nodes to this node's parts. Most of those parts are opened
// later, so they are read only when a request arrives.
func (a *App) newProcesses() *doctor.Processes {
	return &doctor.Processes{
		Door: a.door, Logger: a.logger,
		Nodes:  func(ctx context.Context) ([]api.Node, error) { return a.cluster().Nodes(ctx) },
		Shards: func(ctx context.Context) ([]api.ShardGroup, error) { return a.cluster().Shards(ctx) },
		Local: doctor.LocalNode{
			Status: a.status, Serves: a.serves.Load, Report: a.report,
			SealKeys: func() sealkeys.Keys { return a.sealKeys.State() },
			Progress: func(r peers.ProgressRequest) health.RedundancyReport { return a.transfers.Report(r) },
			Scrub:    func(ctx context.Context, m repair.ScrubMessage) *repair.ScrubResponse { return a.scrub.Serve(ctx, m) },
			Discard:  func(shard ids.Shard) string { return a.healing.Discard(shard) },
			Stop:     func() { a.fail(ErrStopAsked) },
		},
	}
}

func (a *App) status() api.NodeStatus {
	status := a.vitals.Status()
	status.Name, status.Version, status.Conditions = a.name(), a.version, a.readiness().Ready()
	status.Cluster, status.WaitingRoom = a.config.ClusterName, new(a.vitals.WaitingRoom())
	return status
}
