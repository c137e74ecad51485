package history

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const progressVersion = 1

// startedKey is the key of the record that says that a shard keeps the index.
var startedKey = []byte{0}

func completeKey(class wire.Class) []byte { return []byte{0, byte(class)} }

// MarkTimelineStarted writes to b that the shard keeps the index. Only release 0.6.0 reads the record: its leaders then keep
// the index even before they have learned the cluster's format level.
func MarkTimelineStarted(b *wire.Batch) {
	b.Put(wire.ClassTimeline, startedKey, []byte{progressVersion})
}

// MarkTimelineComplete writes to b that all of the shard's records of a class, wire.ClassReport or wire.ClassEvent, have entries.
func MarkTimelineComplete(b *wire.Batch, class wire.Class) {
	b.Put(wire.ClassTimeline, completeKey(class), []byte{progressVersion})
}

// IsTimelineComplete reports whether all of the shard's records of a class have entries.
func IsTimelineComplete(state wire.Reader, shard ids.Shard, class wire.Class) (bool, error) {
	_, found, err := state.Get(shard, wire.ClassTimeline, completeKey(class), nil)
	return found, err
}
