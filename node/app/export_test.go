package app

import (
	"context"
	"errors"
	"slices"

	"dormouse/actors/endpoint"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/peers"
	"dormouse/node/service/connector"
	"dormouse/persistence/store"
)

// Amend changes what is stored in a shard, by way of its log, when no endpoint
// runs any more. Stop comes next.
func (a *App) Amend(shard ids.Shard, change func(*store.Store, *wire.Batch) error) error {
	a.shell.Stop()
	var b wire.Batch
	if err := change(a.store, &b); err != nil {
		return err
	}
	done := make(chan error, 1)
	a.engine.Propose(shard, &b, func(err error) { done <- err })
	return <-done
}

// WrappingJobDevices returns the options of a node whose connector jobs reach the devices through wrap.
func (o Options) WrappingJobDevices(wrap func(connector.Devices) connector.Devices) Options {
	o.wrapJobDevices = wrap
	return o
}

// CallsToOtherNodes returns the number of calls and commands that the node has sent, apart from probes.
func (a *App) CallsToOtherNodes() int {
	return int(a.peers.MeshStats().Calls) + int(a.peers.Actors().Stats().Calls) - int(a.peers.ProbeCalls())
}

// ID is that of the node.
func (a *App) ID() ids.Node { return a.self.ID }

// Leads reports that the node takes events of a shard.
func (a *App) Leads(shard ids.Shard) bool { return a.shell.Leads(shard) }

// LateSendsDropped returns how many Sends the node has dropped because they had waited too long. It also works
// after Stop.
func (a *App) LateSendsDropped() uint64 { return a.counts.notices[endpoint.SendPostponed].Load() }

// Planned is an error until the cluster has a topology. A second node that joins before that
// takes over half of the shards some seconds later; one that joins after it takes none.
func (a *App) Planned() error {
	views, err := a.peers.Shards(context.Background())
	if err == nil && !slices.ContainsFunc(views, func(v peers.ShardView) bool { return len(v.Wanted) > 0 }) {
		err = errors.New("there is no topology yet")
	}
	return err
}

// Transfer begins to hand a shard over to another node, where this one leads it.
func (a *App) Transfer(shard ids.Shard, to ids.Node) error {
	done := make(chan error, 1)
	a.engine.Change(shard, shards.Transfer, to, func(err error) { done <- err })
	return <-done
}
