package app

import (
	"context"
	"sync/atomic"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/telemetry"
)

// Services is the node's list.
func (a *App) Services() serviceList { return a.services }

// EachRecord visits all records of a class, in all shards.
func (a *App) EachRecord(class wire.Class, visit func(key, value []byte)) error {
	for shard := range ids.Shard(a.env.Shards) + 1 {
		if shard == ids.Shard(a.env.Shards) {
			shard = ids.System
		}
		if err := a.store.Scan(shard, class, nil, nil, false, func(key, value []byte) bool { visit(key, value); return true }); err != nil {
			return err
		}
	}
	return nil
}

// InterruptMoves has each move end behind its first commit, as a kill would. Nothing goes on
// with it before a restart.
func (a *App) InterruptMoves() {
	a.cancel()
	a.fleet.OnOwnerChange(func(ctx context.Context, at owner.Here, c services.Change, commit func(services.Write) error) error {
		ctx, cancel := context.WithCancel(ctx)
		cancel()
		return a.services.ChangeOwner(ctx, at, c, commit)
	})
}

// ExpireData packs and deletes in all shards what is due.
func (a *App) ExpireData(ctx context.Context) error {
	for shard := range ids.Shard(a.env.Shards) {
		at, _ := a.door.Led(shard)
		if err := a.telemetry.KeepShard(ctx, at); err != nil {
			return err
		}
	}
	return nil
}

// LogOfChanges is the node's feed.Log.
func (a *App) LogOfChanges() *feed.Log { return a.changes }

// LimitMoves makes every move of a device to another tenant fail once left has been used up.
func (a *App) LimitMoves(left *atomic.Int32) {
	a.fleet.OnOwnerChange(func(ctx context.Context, at owner.Here, c services.Change, commit func(services.Write) error) error {
		if c.Kind == services.Move && left.Add(-1) < 0 {
			return api.Refuse(api.ErrUnprocessable, "The move was interrupted.")
		}
		return a.services.ChangeOwner(ctx, at, c, commit)
	})
}

// StoreHistory stores measurements of the management tenant without a check of their texts.
func (a *App) StoreHistory(ctx context.Context, source ids.Object, all []history.Measurement) error {
	_, err := a.telemetry.In("").ImportHistory(ctx, source, all, telemetry.ImportOptions{})
	return err
}
