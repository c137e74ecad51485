package history

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const progressVersion = 1

// barrierKey is the key of a record that nothing reads.
var barrierKey = []byte{0}

func completeKey(class wire.Class) []byte { return []byte{0, byte(class)} }

// PutTimelineBarrier adds a write without meaning to b. The commit of b then waits for all earlier batches, whereas that
// of an empty batch would not.
func PutTimelineBarrier(b *wire.Batch) {
	b.Put(wire.ClassTimeline, barrierKey, []byte{progressVersion})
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
