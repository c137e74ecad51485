package shards

import (
	"context"

	"dormouse/codec/ids"
)

// AppliedIndexes returns the index of the last log entry that each local replica has applied.
func (e *Engine) AppliedIndexes(ctx context.Context) (map[ids.Shard]uint64, error) {
	result := make(chan map[ids.Shard]uint64, 1)
	isAccepted := e.inbox.call(func() {
		applied := make(map[ids.Shard]uint64, len(e.list))
		for _, g := range e.list {
			applied[g.shard] = g.log.applied.index
		}
		result <- applied
	})
	if !isAccepted {
		return nil, ErrClosed
	}
	select {
	case applied := <-result:
		return applied, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
