package telemetry

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// retractingIf calls change, and tells archives to remove what it deletes if that is wanted.
func retractingIf(isWanted bool, now time.Time, r *history.Recorder, b *wire.Batch, change func() error) error {
	if !isWanted {
		return change()
	}
	return r.Retracting(now, b, change)
}

// deleteAndRetract deletes the measurements that match a filter, and tells archives to remove all readings that match
// it, including those that the server no longer has.
func (s *Service) deleteAndRetract(ctx context.Context, f api.MeasurementFilter, a removeArgs) error {
	// A measurement is deleted with all its values, but an archive cannot tell which rows belong to one measurement.
	a.Retracts = a.Fragment != "" || a.Series != ""
	err := s.deleteMatching(ctx, f, a)
	if err != nil {
		return err
	}
	// An earlier entry could be applied while the server still has the readings, and the archive would take them back.
	a.Device = f.Source
	return retractRange.Do(ctx, s, a)
}

var retractRange = owner.NewVoid("retractRange", owner.Again, (*Service).retractRange)

func (s *Service) retractRange(ctx context.Context, at owner.Here, a *removeArgs) error {
	e := retraction.Entry{
		Kind: retraction.Range, Tenant: s.tenant, Source: a.Device, From: a.From, To: a.To, Type: a.Type, Fragment: a.Fragment, Series: a.Series,
	}
	return at.Write(ctx, func(now time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
		return shard.Data().Retract(now, e, &fx.Batch)
	})
}

// marksOf returns the marks of all values that series have at certain times.
func marksOf(replaced []history.SeriesTime) (marks []retraction.Mark) {
	for _, s := range replaced {
		marks = append(marks, retraction.PrintOf(s.Fragment+"."+s.Name).MarkAll(s.Time))
	}
	return marks
}
