package telemetry

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/node/core/owner"
)

// Replay reads the past measurements and events of individual devices, for the preview of alarm rules.
// It is used at the leader of the devices' shard.
type Replay struct {
	s    *Service
	kept Kept
}

// Replay gives access to the past measurements and events of devices, for the preview of alarm rules. It
// calls the function read with a reader that sees a consistent snapshot of this node's store.
func (s *Service) Replay(ctx context.Context, at owner.Here, read func(*Replay) error) error {
	_, err := onSnapshot(func(s *Service, _ context.Context, _ owner.Here, _ *owner.Nothing) (owner.Nothing, error) {
		return owner.Nothing{}, read(&Replay{s, s.kept()})
	})(s, ctx, at, nil)
	return err
}

// Measurements calls visit for each unexpired measurement of a device in the time range [from, to], newest
// first, until visit returns false.
func (r *Replay) Measurements(id ids.Object, from, to time.Time, visit func(*series.Point, *series.Shape) bool) error {
	place, found, err := r.s.place(id)
	if err != nil || !found {
		return err
	}
	shapes, err := place.ShapeTable()
	if err != nil {
		return err
	}
	for p, err := range place.Points(from.UnixMilli(), to.UnixMilli()+1, true, nil) {
		if err != nil {
			return err
		}
		shape, err := shapes.Of(&p.Row)
		if err != nil || shape != nil && len(shape.Series) == len(p.Values) && p.Time >= r.kept.measurementCutoff(id, shape, p.Other) && !visit(p, shape) {
			return err
		}
	}
	return nil
}

// Events calls visit for each unexpired event of a device in the time range [from, to], newest first, until
// visit returns false. The first argument of visit is the event's time in Unix milliseconds.
func (r *Replay) Events(id ids.Object, from, to time.Time, visit func(at int64, e *series.Event) bool) error {
	place, found, err := r.s.place(id)
	if err != nil || !found {
		return err
	}
	for report, err := range place.Reports(from.UnixMilli(), to.UnixMilli()+1, true) {
		if err != nil || report.Event != nil && !r.kept.hides(report) && !visit(report.Key.Time, report.Event) {
			return err
		}
	}
	return nil
}
