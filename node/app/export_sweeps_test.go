package app

import (
	"context"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/transport/route"
)

// WakeTask makes one maintenance task due now, so that it need not share its time with the others.
func (a *App) WakeTask(name string) { a.door.WakeTask(name) }

// SweepSignposts makes one pass over the routing entries of a class, in the shards that the node leads.
func (a *App) SweepSignposts(ctx context.Context, class wire.Class) (err error) {
	sweeper := route.NewSweeper(a.door, a.shell)
	for shard := range ids.Shard(a.env.Shards) {
		if at, isLeader := a.door.Led(shard); isLeader {
			err = errors.Join(err, sweeper.Sweep(ctx, at, class))
		}
	}
	return err
}

// ShardOfObject returns the shard that stores a managed object.
func (a *App) ShardOfObject(id ids.Object) ids.Shard { return a.env.Shards.OfObject(id) }

// ShardOfSign returns the shard that stores a routing entry.
func (a *App) ShardOfSign(sign wire.Sign) ids.Shard { return a.env.SignShard(sign) }

// WriteLive commits a batch directly to the store of a node that is alone and keeps running.
func (a *App) WriteLive(shard ids.Shard, fill func(*wire.Batch)) error {
	var b wire.Batch
	fill(&b)
	return a.store.Commit([]wire.ShardBatch{{Shard: shard, Batch: &b}}, false)
}
