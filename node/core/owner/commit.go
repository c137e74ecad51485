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
