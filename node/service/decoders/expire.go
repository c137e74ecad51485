package decoders

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/node/core/owner"
)

const (
	expireEvery = 6 * time.Hour
	expireStep  = 128 // the number of records that one step examines
)

// expirePayloads deletes the raw device payloads in a shard that have been stored for longer than their
// decoder's retention period (keepDays). Payloads of a removed decoder are kept for the default period,
// because the decoder may be added again.
func (s *Service) expirePayloads(ctx context.Context, at owner.Here) error {
	batch := new(wire.Batch)
	examined := 0
	err := s.eachRecord(ctx, at.Shard(), wire.ClassPayload, nil, owner.Position(ctx), func(key, record []byte) ([]byte, error) {
		stays, skipTo, err := s.shouldKeepRecord(key, record)
		if err == nil && !stays {
			batch.Delete(wire.ClassPayload, key)
		}
		examined++
		if err != nil || examined%expireStep != 0 {
			return skipTo, err
		}
		err = at.Commit(ctx, batch)
		batch = new(wire.Batch)
		if err != nil {
			return nil, err
		}
		return skipTo, owner.Checkpoint(ctx, key)
	})
	commitErr := at.Commit(ctx, batch)
	return cmp.Or(err, commitErr)
}

// shouldKeepRecord reports whether the scan for expired payloads must keep a record of wire.ClassPayload. A non-nil
// skipTo is the key at which the scan may continue, because all records up to that key must be kept too.
func (s *Service) shouldKeepRecord(key, record []byte) (stays bool, skipTo []byte, err error) {
	if tenant, name, isProgress := splitKey(key); isProgress {
		_, found, err := s.loadTarget(tenant, name)
		return found, nil, err
	}
	k, err := decoder.ParseKept(key, record)
	if err != nil {
		return true, nil, err
	}
	days := defaultKeepDays
	if to, err := s.In(k.Tenant).loadInside(k.Decoder); err == nil {
		days = to.inside.KeepDays
	} else if !errors.Is(err, errNotInside) {
		return true, nil, err
	}
	if days > 0 && k.Arrival().AddDate(0, 0, days).After(s.o.Env.MaintenanceTime(time.Now())) {
		return true, wire.PrefixEnd(k.Prefix()), nil
	}
	return false, nil, nil
}
