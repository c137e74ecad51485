package app

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/sealkeys"
)

// newSealKeys creates the keeper of the keys that encrypt stored secrets. It exists before the store is opened,
// because it decides whether the store may be opened.
func (a *App) newSealKeys() *sealkeys.Keeper {
	source := sealkeys.Source{Text: a.config.SealKey.Reveal(), File: a.config.SealKeyFile, Data: a.config.Data}
	return sealkeys.NewKeeper(source, a.config.Cluster != "", a.sealKeysOfOthers, a.logger)
}

// openSeal puts the seal keys into force.
func (a *App) openSeal(Options) error {
	var welcome [][]byte
	if a.welcome != nil {
		welcome = append([][]byte{a.welcome.Check}, a.welcome.MoreChecks...)
	}
	err := a.sealKeys.Open(a.store, a.writeNode, welcome, a.founder)
	a.ring = a.sealKeys.Ring()
	return err
}

// resealAll makes one pass over all shards, also behind one that fails. It returns the first
// error; without one, this node has no secret under an older key.
func (a *App) resealAll(ctx context.Context) (count int, first error) {
	add := func(n int, err error) { count, first = count+n, cmp.Or(first, err) }
	devices := sealkeys.Devices{Store: a.store, Ring: a.ring, Post: a.shell.Post}
	for shard := range ids.Shard(a.env.Shards) {
		if ctx.Err() != nil {
			return count, ctx.Err()
		}
		add(devices.Reseal(ctx, shard))
		add(a.fleet.Reseal(ctx, shard))
		add(a.jobs.Reseal(ctx, shard))
		add(a.connector.Reseal(shard))
	}
	tenants, err := a.allTenants()
	if err != nil {
		return count, err
	}
	add(a.access.Reseal(ctx, tenants))
	add(a.access.System().Reseal(ctx))
	return count, first
}

// sealKeysOfOthers asks all other cluster members concurrently for the state of their seal keys, which
// encrypt stored secrets. The result complete is false if a member does not respond. It is also false while
// this node's replica is still catching up, because the node may then not know all members.
func (a *App) sealKeysOfOthers(ctx context.Context) (others []sealkeys.Keys, complete bool) {
	if a.peers == nil {
		return nil, true
	}
	_, copying := a.peers.Copying()
	nodes, err := a.cluster().Nodes(ctx)
	nodes = slices.DeleteFunc(nodes, func(n api.Node) bool { return n.Self || !isMember(n) })
	answers := make([]*sealkeys.Keys, len(nodes))
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() { answers[i] = a.processes.Ask(ctx, n, doctor.NodeRequest{}).SealKeys })
	}
	asking.Wait()
	for _, keys := range answers {
		if keys != nil {
			others = append(others, *keys)
		}
	}
	return others, err == nil && !copying && len(others) == len(nodes)
}

func isMember(n api.Node) bool { return n.State != "joining" && n.State != "foreign" }
