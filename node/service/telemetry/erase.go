package telemetry

import (
	"context"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/reading"
	"dormouse/node/core/owner"
)

// EraseBefore deletes a device's measurements, events with their files, and cleared alarms from before a time. It must
// be called at the leader of the device's shard, after the device's cut-off has been committed, and can be repeated.
func (s *Service) EraseBefore(ctx context.Context, at owner.Here, device ids.Object, until time.Time) error {
	return s.erase(ctx, at, device, 0, until.UnixMilli())
}

// EraseSpan is like EraseBefore for a range of times that no cut-off covers, so it also tells archives to remove the range.
func (s *Service) EraseSpan(ctx context.Context, at owner.Here, device ids.Object, span reading.Span) error {
	err := s.erase(ctx, at, device, span.From, span.To)
	if err != nil {
		return err
	}
	return s.retractRange(ctx, at, &removeArgs{Device: device, From: span.From, To: span.To})
}

func (s *Service) erase(ctx context.Context, at owner.Here, device ids.Object, from, to int64) error {
	err := s.finishTransfers(ctx, at, func(t history.Transfer) bool { return t.Device == device })
	if err != nil {
		return err
	}
	defer s.forgetAlarmCounts(s.tenant)
	steps := []erasingStep{
		func(r *history.Recorder, from int64, b *wire.Batch) (int64, error) {
			return r.Remove(from, to, func(*series.Point, *series.Shape) bool { return true }, b)
		},
		func(r *history.Recorder, from int64, b *wire.Batch) (int64, error) {
			return r.RemoveReports(from, to, func(e *series.Event) { dropFile(b, device, e) }, b)
		},
		func(r *history.Recorder, _ int64, b *wire.Batch) (int64, error) { return 0, r.StripUnusedShapes(b) },
	}
	for _, step := range steps {
		if err := s.repeatStep(ctx, at, device, from, step); err != nil {
			return err
		}
	}
	return nil
}

// erasingStep deletes some data from the time from on. It returns the time at which to resume, or 0 at the end.
type erasingStep func(r *history.Recorder, from int64, b *wire.Batch) (behind int64, err error)

// repeatStep commits one step after another, until nothing is left.
func (s *Service) repeatStep(ctx context.Context, at owner.Here, device ids.Object, from int64, step erasingStep) error {
	for s.Options.Door.YieldToDevices(ctx, owner.ShortYield) {
		behind, err := owner.Result(func(behind *int64) error {
			return s.rewriteQuietly(ctx, at, device, func(r *history.Recorder, b *wire.Batch) (err error) {
				*behind, err = step(r, from, b)
				return err
			})
		})
		if err != nil || behind == 0 {
			return err
		}
		from = behind
	}
	return ctx.Err()
}
