package telemetry

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// maxExpiredReports bounds the events and alarms that one batch deletes.
const maxExpiredReports = 256

// DeleteExpired deletes at once all that the tenant's retention rules hide in a shard. Keep does
// that much more cheaply, but only for whole buckets of time.
func (s *Service) DeleteExpired(ctx context.Context, at owner.Here) error {
	number, found, err := history.TenantOf(s.Env.State, at.Shard(), s.tenant)
	if err != nil || !found {
		return err
	}
	all, kept := history.Everyone{State: s.Env.State, Shard: at.Shard(), Tenant: number}, s.kept()
	if err := s.expireBuckets(ctx, at, &all, &kept); err != nil {
		return err
	}
	err = eachExpiring(&all, hiddenBefore(&kept, Measurements), func(b series.Bucket) error {
		return s.expireMeasurements(ctx, at, &all, &kept, b)
	}, wire.ClassMeasurement, wire.ClassChunk)
	if err != nil {
		return err
	}
	return eachExpiring(&all, max(hiddenBefore(&kept, Events), hiddenBefore(&kept, Alarms)), func(b series.Bucket) error {
		return s.expireReports(ctx, at, &all, &kept, b)
	}, wire.ClassReport)
}

// hiddenBefore is the time from which on no rule hides data of a kind, in Unix ms.
func hiddenBefore(k *Kept, d Data) int64 {
	before := k.All(d)
	for _, r := range k.Rules {
		if r.Data&d != 0 {
			before = max(before, r.Since)
		}
	}
	return before
}

// eachExpiring calls expire for the buckets that can have records of the classes before a time.
func eachExpiring(all *history.Everyone, before int64, expire func(series.Bucket) error, classes ...wire.Class) error {
	first, last, found, err := all.Span(classes...)
	for b := first; found && err == nil && b <= last && b.Start() < before; b++ {
		err = expire(b)
	}
	return err
}

// expireBuckets deletes whole buckets, if the tenant has any that have expired.
func (s *Service) expireBuckets(ctx context.Context, at owner.Here, all *history.Everyone, kept *Kept) error {
	points, _, hasPoints, err := all.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil {
		return err
	}
	reports, _, hasReports, err := all.Span(wire.ClassReport)
	expired := hasPoints && points.End() <= kept.Oldest(Measurements) || hasReports && reports.End() <= kept.Oldest(Events|Alarms)
	if err != nil || !expired {
		return err
	}
	packing := &s.locks.shards[at.Shard()].packing
	packing.Lock()
	defer packing.Unlock()
	return at.Write(context.WithoutCancel(ctx), s.expire)
}

func (s *Service) expireMeasurements(ctx context.Context, at owner.Here, all *history.Everyone, kept *Kept, bucket series.Bucket) error {
	var (
		device  ids.Object
		shapes  *history.ShapeTable // of device; nil: not read
		failed  error
		before  = hiddenBefore(kept, Measurements)
		sources = map[ids.Object]bool{}
	)
	err := all.Points(bucket, noValues, func(of ids.Object, p *series.Point) bool {
		switch {
		case p.Time >= before || sources[of]:
		case p.Time < kept.Oldest(Measurements) || p.Shape == 0: // a point with its shape inside is rare
			sources[of] = true
		default:
			if of != device || shapes == nil {
				place := history.Place{State: all.State, Shard: all.Shard, Tenant: all.Tenant, Device: of}
				device = of
				shapes, failed = place.ShapeTable()
			}
			if !shapes.IsOwn(&p.Row) || p.Time < kept.measured(of, &shapes.Own[p.Shape-1], p.Other) {
				sources[of] = true
			}
		}
		return failed == nil && ctx.Err() == nil
	})
	if err := errors.Join(err, failed, ctx.Err()); err != nil {
		return err
	}
	for source := range sources {
		for from, more := bucket.Start(), true; more; {
			var behind int64 // stays 0 if the source is skipped
			err := s.expireOf(ctx, at, source, func(r *history.Recorder, b *wire.Batch) (err error) {
				kept := s.kept() // a longer rule may have come meanwhile
				hidden := func(p *series.Point, shape *series.Shape) bool { return p.Time < kept.measured(source, shape, p.Other) }
				behind, err = r.Remove(from, min(bucket.End(), before), hidden, b)
				return err
			})
			if from, more = behind, behind != 0; err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Service) expireReports(ctx context.Context, at owner.Here, all *history.Everyone, kept *Kept, bucket series.Bucket) error {
	// An event or alarm is read again when it is deleted: it may have changed meanwhile.
	type expired struct {
		id    series.Key
		alarm bool
	}
	var list []expired
	flush := func() error {
		batch := slices.Clone(list) // the turn may outlive the call
		if list = list[:0]; len(batch) == 0 {
			return nil
		}
		return s.expireOf(ctx, at, batch[0].id.Device, func(r *history.Recorder, b *wire.Batch) (err error) {
			kept := s.kept() // a longer rule may have come meanwhile
			for i := 0; i < len(batch) && err == nil; i++ {
				if k := batch[i].id; batch[i].alarm {
					_, err = r.ChangeAlarm(k, func(a *series.Alarm) (bool, error) {
						return !kept.hides(history.Report{Key: alarmPosition(a).Key, Alarm: a}), nil
					}, b)
				} else {
					_, err = r.ChangeEvent(k, func(e *series.Event) (stays bool, _ error) {
						if stays = !kept.hides(history.Report{Key: k, Event: e}); !stays {
							dropFile(b, k.Device, e)
						}
						return stays, nil
					}, b)
				}
			}
			return err
		})
	}
	var failed error
	err := all.Reports(bucket, func(r history.Report) bool {
		if len(list) == maxExpiredReports || len(list) > 0 && list[0].id.Device != r.Key.Device {
			failed = flush()
		}
		if kept.hides(r) {
			list = append(list, expired{r.Key, r.Alarm != nil})
		}
		return failed == nil && ctx.Err() == nil
	})
	if err := errors.Join(err, failed, ctx.Err()); err != nil {
		return err
	}
	return flush()
}

// expireOf commits deletions of a source's data. It skips a source that is gone or busy.
func (s *Service) expireOf(ctx context.Context, at owner.Here, source ids.Object, remove func(*history.Recorder, *wire.Batch) error) error {
	err := s.write(ctx, at, source, asRewrite, func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
		r.LogAs(nil) // retention is no change for data out
		return remove(r, b)
	})
	if errors.Is(err, backend.ErrBusy) || isNotFound(err) {
		return nil
	}
	return err
}
