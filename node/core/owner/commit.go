package owner

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// Commit is like [Here.Write] for a batch that is already filled. It does nothing if the batch is empty. The caller
// must not change the batch afterwards.
func (h Here) Commit(ctx context.Context, b *wire.Batch) error {
	if b.Len() == 0 {
		return nil
	}
	return h.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Append(b)
		return nil
	})
}

// DeletePrefix deletes the shard's records of a class whose keys begin with prefix. It writes nothing if state has no
// such record, because a deleted range slows down later reads.
func (h Here) DeletePrefix(ctx context.Context, state wire.Scanner, class wire.Class, prefix []byte) error {
	end := wire.PrefixEnd(prefix)
	var b wire.Batch
	err := state.Scan(h.Shard(), class, prefix, end, false, func(_, _ []byte) bool {
		b.DeleteRange(class, prefix, end)
		return false
	})
	if err != nil {
		return err
	}
	return h.Commit(ctx, &b)
}
