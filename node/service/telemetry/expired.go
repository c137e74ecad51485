package telemetry

import (
	"cmp"
	"context"
	"errors"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// maxExpiredReports is the maximum number of expired events and alarms that are deleted in one batch.
const maxExpiredReports = 256

// DeleteExpired immediately deletes all data in a shard that has expired under the tenant's retention rules.
// The periodic cleanup in [Service.Keep] is much cheaper, but works in whole time buckets (fixed periods of
// storage), and so leaves recently expired data in place.
func (s *Service) DeleteExpired(ctx context.Context, at owner.Here) error {
	number, found, err := history.TenantOf(s.Env.State, at.Shard(), s.tenant)
	if err != nil || !found {
		return err
	}
	bucketErr := s.expireBuckets(ctx, at, number)
	fileErr := s.expireFiles(ctx, at)
	if err := cmp.Or(bucketErr, fileErr); err != nil {
		return err
	}
	all, kept := history.Everyone{State: s.Env.State, Shard: at.Shard(), Tenant: number}, s.kept()
	first, last, found, err := all.Span(timeClasses...)
	if err != nil {
		return err
	}
	for b := first; found && b <= last && b.Start() < hiddenBefore(&kept, AllData); b++ {
		err = s.thinBucket(ctx, at, &all, b, 0, func(ids.Object) error { return ctx.Err() })
		if err != nil {
			return err
		}
	}
	return nil
}

// timeClasses are the classes of records that are stored by time bucket.
var timeClasses = []wire.Class{wire.ClassMeasurement, wire.ClassChunk, wire.ClassReport}

// hiddenBefore returns the most recent retention cutoff that any rule sets for the given kinds of data, in Unix
// milliseconds. Only data that is older than the result can have expired.
func hiddenBefore(k *Kept, kinds Data) (before int64) {
	for _, d := range [...]Data{Measurements, Events, Alarms} {
		if kinds&d != 0 {
			before = max(before, k.All(d))
		}
	}
	for _, r := range k.Rules {
		if r.Data&kinds != 0 {
			before = max(before, r.Since)
		}
	}
	return before
}

// thinBucket deletes the expired data in one time bucket, of the sources whose IDs are greater than after. It works
// on a few sources at a time, and then calls stepped with the last of them.
func (s *Service) thinBucket(ctx context.Context, at owner.Here, all *history.Everyone, bucket series.Bucket, after ids.Object, stepped func(ids.Object) error) error {
	for {
		sources, err := all.Sources(bucket, after, sourcesPerStep, timeClasses...)
		if err != nil || len(sources) == 0 {
			return err
		}
		err = writeTogether(sources, func(source ids.Object) error {
			p := &history.Place{State: all.State, Shard: all.Shard, Tenant: all.Tenant, Device: source}
			current := s.keptFor(source)
			measurementErr := s.expireMeasurements(ctx, at, p, current, bucket.Start(), bucket.End())
			reportErr := s.expireReports(ctx, at, p, current, bucket)
			return cmp.Or(measurementErr, reportErr)
		})
		after = sources[len(sources)-1]
		if err == nil {
			err = stepped(after)
		}
		if err != nil {
			return err
		}
	}
}

// expireMeasurements deletes the expired measurements of one source in the time range [from, to). The argument current
// is the result of [Service.keptFor].
func (s *Service) expireMeasurements(ctx context.Context, at owner.Here, p *history.Place, current func() Kept, from, to int64) error {
	kept := current()
	to = min(to, hiddenBefore(&kept, Measurements))
	more, err := hasExpiredMeasurements(p, &kept, from, to)
	if err != nil {
		return err
	}
	for more {
		var behind int64 // stays 0 if the source is skipped
		err = s.rewriteQuietly(ctx, at, p.Device, func(r *history.Recorder, b *wire.Batch) (err error) {
			kept := current() // a rule with a longer period may have been added in the meantime
			behind, err = r.Remove(from, to, func(point *series.Point, shape *series.Shape) bool {
				return point.Time < kept.measurementCutoff(p.Device, shape, point.Other)
			}, b)
			return err
		})
		if err != nil {
			return err
		}
		from = behind
		more = behind != 0
	}
	return nil
}

// hasExpiredMeasurements reports whether a source may have expired measurements in the time range [from, to).
func hasExpiredMeasurements(p *history.Place, kept *Kept, from, to int64) (bool, error) {
	var shapes *history.ShapeTable
	for point, err := range p.Points(from, to, false, noValues) {
		if err == nil && shapes == nil {
			shapes, err = p.ShapeTable()
		}
		if err != nil {
			return false, err
		}
		// Inline and borrowed shapes are rare, so they are not examined here.
		if point.Shape == 0 || !shapes.IsOwn(&point.Row) || point.Time < kept.measurementCutoff(p.Device, &shapes.Own[point.Shape-1], point.Other) {
			return true, nil
		}
	}
	return false, nil
}

// expiredReport identifies an event or a cleared alarm that has expired.
type expiredReport struct {
	id      series.Key
	isAlarm bool
}

// expireReports deletes the expired events and cleared alarms of one source in one time bucket.
func (s *Service) expireReports(ctx context.Context, at owner.Here, p *history.Place, current func() Kept, bucket series.Bucket) error {
	var list []expiredReport
	kept := current()
	for r, err := range p.Reports(bucket.Start(), min(bucket.End(), hiddenBefore(&kept, Events|Alarms)), false) {
		if err == nil && len(list) == maxExpiredReports {
			deleteErr := s.deleteReports(ctx, at, current, list)
			err = cmp.Or(deleteErr, ctx.Err())
			list = nil
		}
		if err != nil {
			return err
		}
		if kept.hides(r) {
			list = append(list, expiredReport{r.Key, r.Alarm != nil})
		}
	}
	return s.deleteReports(ctx, at, current, list)
}

// deleteReports deletes events and alarms of one source. It reads each of them again, and spares those that have
// changed, or that a new rule keeps longer.
func (s *Service) deleteReports(ctx context.Context, at owner.Here, current func() Kept, list []expiredReport) error {
	if len(list) == 0 {
		return nil
	}
	return s.rewriteQuietly(ctx, at, list[0].id.Device, func(r *history.Recorder, b *wire.Batch) (err error) {
		kept := current()
		for i := range list {
			if k := list[i].id; list[i].isAlarm {
				_, err = r.ChangeAlarm(k, func(a *series.Alarm) (bool, error) {
					return !kept.hides(history.Report{Key: alarmPosition(a).Key, Alarm: a}), nil
				}, b)
			} else {
				_, err = r.ChangeEvent(k, func(e *series.Event) (stays bool, _ error) {
					stays = !kept.hides(history.Report{Key: k, Event: e})
					if !stays {
						dropFile(b, k.Device, e)
					}
					return stays, nil
				}, b)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// A rewrite that finds its shard busy is tried up to maxBusyAttempts times, at intervals of busyPause.
const maxBusyAttempts, busyPause = 20, 100 * time.Millisecond

// rewriteQuietly commits a change to the stored data of one managed object, without an entry in the change log. If the
// object no longer exists, it does nothing and returns nil.
func (s *Service) rewriteQuietly(ctx context.Context, at owner.Here, source ids.Object, change func(*history.Recorder, *wire.Batch) error) error {
	for attempt := 1; ; attempt++ {
		err := s.write(ctx, at, source, asRewrite, func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
			r.LogAs(nil)
			return change(r, b)
		})
		if isNotFound(err) {
			return nil
		}
		if !errors.Is(err, api.ErrBusy) || attempt == maxBusyAttempts || !timing.Sleep(ctx, busyPause) {
			return err
		}
	}
}
