package app

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/dataout/feed"
)

// FeedLog is the log of changes.
func (a *App) FeedLog() *feed.Log { return a.changes }

// ChangeRows are the bytes of all rows of that log in the node's store.
func (a *App) ChangeRows() (all []byte, err error) {
	for shard := ids.Shard(0); shard < ids.Shard(a.changes.Shards()) && err == nil; shard++ {
		err = a.store.Scan(shard, wire.ClassChange, nil, nil, false, func(_, row []byte) bool {
			all = append(all, row...)
			return true
		})
	}
	return all, err
}
