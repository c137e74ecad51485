package telemetry

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// A receipt is a record of wire.ClassOnce that says that a request with an Idempotency-Key has stored the measurements
// of one source. It has the time, the hash of the request's body and the source, followed by the sequence number of
// each measurement (docs/formats/operation.md).
const receiptHead = 8 + 16 + 8

func receiptKey(key api.IdempotencyKey, source ids.Object) [16]byte {
	hash := sha256.Sum256(source.Append(key.Name[:]))
	return [16]byte(hash[:16])
}

// measureWithReceipt stores the measurements of a source in one commit with their receipt, and returns their keys. If
// the receipt exists already, it stores nothing.
func (s *Service) measureWithReceipt(ctx context.Context, at owner.Here, a *newArgs, all []history.Measurement) ([]series.Key, error) {
	name := receiptKey(a.Key, a.Device)
	ctx, unlock, err := s.locks.receipts.Lock(ctx, name)
	if err != nil {
		return nil, err
	}
	defer unlock()
	return s.measure(ctx, at, a.Device, func(now time.Time, r *history.Recorder, b *wire.Batch) ([]series.Key, error) {
		receipt, found, err := s.Env.State.Get(at.Shard(), wire.ClassOnce, name[:], nil)
		if err != nil {
			return nil, err
		}
		if found {
			return keysOfReceipt(receipt, a, all)
		}
		keys, err := r.MeasureEvery(all, b)
		receipt = binary.BigEndian.AppendUint64(nil, uint64(s.Env.RecordTime(now).UnixMilli()))
		receipt = a.Device.Append(append(receipt, a.Key.Body[:]...))
		for _, k := range keys {
			receipt = binary.BigEndian.AppendUint16(receipt, k.N)
		}
		b.Put(wire.ClassOnce, name[:], receipt)
		return keys, err
	})
}

// keysOfReceipt returns the keys under which the first request has stored the measurements.
func keysOfReceipt(receipt []byte, a *newArgs, all []history.Measurement) ([]series.Key, error) {
	if len(receipt) != receiptHead+2*len(all) || [16]byte(receipt[8:24]) != a.Key.Body {
		return nil, api.Refuse(api.ErrKeyReused, "This Idempotency-Key was already used with a different request body.")
	}
	keys := make([]series.Key, len(all))
	for i := range all {
		keys[i] = series.Key{Device: a.Device, Time: all[i].Time.UnixMilli(), N: binary.BigEndian.Uint16(receipt[receiptHead+2*i:])}
	}
	return keys, nil
}
