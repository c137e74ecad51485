package decoders

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoded"
	"dormouse/node/owner"
)

const (
	expireEvery = time.Hour
	expireBytes = 32 << 10 // the batch size at which deletions are committed
)

// expirePayloads deletes the raw device payloads in a shard that have been stored for longer than their
// decoder's retention period (keepDays). It returns the time at which it should run again. Payloads of a
// removed decoder are kept for the default period, because the decoder may be added again.
func (s *Service) expirePayloads(ctx context.Context, at owner.Here) (next time.Time, err error) {
	var batch wire.Batch
	flush := func(least int) error {
		if len(batch.Bytes()) < least {
			return nil
		}
		deletes := batch
		batch = wire.Batch{}
		return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			fx.Batch.Append(&deletes)
			return nil
		})
	}
	err = s.eachRecord(ctx, at.Shard(), wire.ClassPayload, nil, nil, func(key, record []byte) ([]byte, error) {
		stays, skipTo, err := s.shouldKeepRecord(key, record)
		if err == nil && !stays {
			batch.Delete(wire.ClassPayload, key)
		}
		return skipTo, cmp.Or(err, flush(expireBytes))
	})
	return time.Now().Add(expireEvery), cmp.Or(err, flush(1))
}

// shouldKeepRecord reports whether the scan for expired payloads must keep a record of wire.ClassPayload. A non-nil
// skipTo is the key at which the scan may continue, because all records up to that key must be kept too.
func (s *Service) shouldKeepRecord(key, record []byte) (stays bool, skipTo []byte, err error) {
	if tenant, name, isProgress := splitKey(key); isProgress {
		_, found, err := s.loadTarget(tenant, name)
		return found, nil, err
	}
	k, err := decoded.ParseKept(key, record)
	if err != nil {
		return true, nil, err
	}
	days := defaultKeepDays
	if to, err := s.In(k.Tenant).loadInside(k.Decoder); err == nil {
		days = to.inside.KeepDays
	} else if !errors.Is(err, errNotInside) {
		return true, nil, err
	}
	if k.Arrival().AddDate(0, 0, days).After(time.Now()) {
		return true, wire.PrefixEnd(k.Prefix()), nil
	}
	return false, nil, nil
}
