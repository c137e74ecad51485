package shards

import (
	"context"

	"dormouse/codec/ids"
)

// StoredIndex returns the index of the last log entry whose writes can be read from the local store. It is 0 if this
// node has no replica of the shard.
func (e *Engine) StoredIndex(ctx context.Context, shard ids.Shard) (uint64, error) {
	result := make(chan uint64, 1)
	isAccepted := e.inbox.call(func() {
		g := e.groups[shard]
		if g == nil {
			result <- 0
			return
		}
		result <- g.state.stored.index
	})
	if !isAccepted {
		return 0, ErrClosed
	}
	select {
	case index := <-result:
		return index, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}
