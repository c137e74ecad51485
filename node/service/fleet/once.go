package fleet

import (
	"cmp"
	"context"
	"encoding/binary"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// keepKeys is how long an Idempotency-Key is remembered.
const keepKeys = 24 * time.Hour

// onceRecord is the value of wire.ClassOnce: time(8, ms) body(16) id(8). The receipts of package telemetry are longer.
const onceRecord = 32

// used looks for a key that was used before, in the shard where the same request
// would have left it: the record lies with its effect.
func (f *Fleet) used(shard ids.Shard, key api.IdempotencyKey) (id uint64, found bool, err error) {
	value, found, err := f.get(shard, wire.ClassOnce, key.Name[:])
	if err != nil || !found || len(value) != onceRecord {
		return 0, false, err
	}
	if err := sameBody(value, key); err != nil {
		return 0, false, err
	}
	return binary.BigEndian.Uint64(value[24:]), true, nil
}

func sameBody(value []byte, key api.IdempotencyKey) error {
	if len(value) == onceRecord && [16]byte(value[8:24]) != key.Body {
		return api.Refuse(api.ErrKeyReused, "This Idempotency-Key was already used with a different request body.")
	}
	return nil
}

// usedElsewhere looks for the key with another body, whose effect may lie in any
// other shard. Those on nodes that do not answer are passed over: that a client
// uses a key twice is its mistake, and no reason to refuse everybody while one
// shard has no leader. So is the moment in which two nodes take one key at once.
func (f *Fleet) usedElsewhere(ctx context.Context, but ids.Shard, key api.IdempotencyKey) (reused error) {
	var in []ids.Shard
	for shard := range ids.Shard(f.env.Shards) {
		if shard != but {
			in = append(in, shard)
		}
	}
	if all, ok := f.state.(Finder); ok {
		all.Find(ctx, wire.ClassOnce, key.Name[:], in, func(value []byte) { reused = cmp.Or(reused, sameBody(value, key)) })
		return reused
	}
	for _, shard := range in {
		value, found, err := f.get(shard, wire.ClassOnce, key.Name[:])
		if err == nil && found {
			err = sameBody(value, key)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lockKey makes other requests with the same Idempotency-Key wait until the outcome of this one is
// known, even if its client stops waiting: a repeated request must find the key used.
func (f *Fleet) lockKey(ctx context.Context, key api.IdempotencyKey) (locked context.Context, unlock func(), err error) {
	if key.IsZero() {
		return ctx, func() {}, nil
	}
	return f.keys.Lock(ctx, key.Name)
}

// once makes the record of a key; nil where there is none.
func once(key api.IdempotencyKey, now time.Time) *endpoint.Once {
	if key.IsZero() {
		return nil
	}
	return &endpoint.Once{Key: key.Name[:], Value: func(id uint64) []byte {
		v := binary.BigEndian.AppendUint64(make([]byte, 0, onceRecord), uint64(now.UnixMilli()))
		return binary.BigEndian.AppendUint64(append(v, key.Body[:]...), id)
	}}
}

// expireKeys forgets the keys of a shard that are older than keepKeys.
func (f *Fleet) expireKeys(ctx context.Context, at owner.Here) error {
	limit := f.maintenanceTime().Add(-keepKeys).UnixMilli()
	return owner.Sweep(ctx, f.env.State, at.Shard(), wire.ClassOnce, func(keys []owner.ScannedRecord) error {
		var b wire.Batch
		for _, r := range keys {
			if len(r.Value) < onceRecord || int64(binary.BigEndian.Uint64(r.Value)) < limit {
				b.Delete(wire.ClassOnce, r.Key)
			}
		}
		return at.Commit(ctx, &b)
	})
}
