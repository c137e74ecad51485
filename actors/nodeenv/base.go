// Package nodeenv holds what nearly every part of a node needs: the shards, the committed state, the keys, the clock
// and the format level. endpoint.Env embeds its [Base], and adds what only the endpoints use.
package nodeenv

import (
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Base is what the endpoints and the services of a node share. It is not changed after the start.
type Base struct {
	State  wire.Reader // reads what is committed
	Key    ids.Key
	Shards ids.Shards
	Full   func() bool // the disk's watermark is passed: refuse what is new
	Seal   Sealer      // of keys that are stored; nil where no endpoint has credentials

	// Clock protects stored data from a wrong wall clock. If it is nil, the wall clock is trusted.
	Clock Clock

	// Level is the format level to write at, which may rise. If it is nil, the newest level is used.
	Level func() format.Level
}

// FormatLevel returns the format level at which records are written.
func (b *Base) FormatLevel() format.Level {
	if b.Level == nil {
		return format.Program().Newest
	}
	return b.Level()
}

// SignShard is the shard that holds a signpost.
func (b *Base) SignShard(s wire.Sign) ids.Shard { return s.Shard(b.Key, b.Shards) }
