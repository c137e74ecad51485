package feed

import (
	"context"

	"dormouse/actors/changelog"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Erase applies an erasure to a tenant's change log in a shard that this node leads. It can be repeated.
func (l *Log) Erase(ctx context.Context, at owner.Here, tenant string, erasure *changelog.Erasure) error {
	last, err := l.local(tenant, at.Shard()).Last() // later rows were written under the device's cut-off
	from, to := changelog.RowRange(tenant, last.Number)
	for err == nil && from != nil {
		if !l.Options.Door.YieldToDevices(ctx, owner.ShortYield) {
			return ctx.Err()
		}
		from, err = l.In(tenant).eraseRows(ctx, at, erasure, from, to)
	}
	return err
}

// eraseRows applies an erasure to the first rows of a range. It returns where the rest begins, or nil if there is none.
func (l *Log) eraseRows(ctx context.Context, at owner.Here, erasure *changelog.Erasure, from, to []byte) (rest []byte, err error) {
	// A row that is written again after its deletion would hide from a reader that later rows are missing.
	deleting := &l.shards[at.Shard()].deleting
	deleting.Lock()
	defer deleting.Unlock()
	readers := l.lockOf(l.tenant, at.Shard())
	readers.RLock()
	defer readers.RUnlock()
	rows, isFull, err := owner.ReadStep(l.env.State, at.Shard(), wire.ClassChange, from, to)
	if err != nil {
		return nil, err
	}
	var b wire.Batch
	for _, row := range rows {
		if err := erasure.Apply(row.Key, row.Value, &b); err != nil {
			return nil, err
		}
	}
	if isFull {
		rest = append(rows[len(rows)-1].Key, 0)
	}
	return rest, at.Commit(context.WithoutCancel(ctx), &b)
}
