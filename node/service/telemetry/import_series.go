package telemetry

import (
	"cmp"
	"context"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// DefinedSeries returns the series of a source's shapes, once for each unit. A shape outlives its measurements.
func (s *Service) DefinedSeries(source ids.Object) ([]series.Series, error) {
	p, found, err := s.placeIn(s.request().State, source)
	if err != nil || !found {
		return nil, err
	}
	shapes, err := p.Shapes()
	var defined seriesSet
	for i := range shapes {
		defined.add(&shapes[i])
	}
	return defined.list, err
}

// SeriesWithValues returns the series in which a source has values that have not expired, once for each unit. It reads
// measurements, newest first, until it has seen all defined series. If there are too many, it returns all of those.
func (s *Service) SeriesWithValues(ctx context.Context, source ids.Object) ([]series.Series, error) {
	p, found, err := s.placeIn(s.request().State, source)
	if err != nil || !found {
		return nil, err
	}
	shapes, err := p.ShapeTable()
	if err != nil {
		return nil, err
	}
	everyone := history.Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	first, last, found, err := everyone.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return nil, err
	}
	var defined, used seriesSet
	for i := range shapes.Own {
		defined.add(&shapes.Own[i])
	}
	kept := s.kept()
	met := map[uint32]bool{}
	seen := 0
	for point, err := range p.Points(max(first.Start(), kept.Oldest(Measurements)), last.End(), true, noValues) {
		seen++
		if err != nil || seen > maxUnitSearch || ctx.Err() != nil {
			return defined.list, cmp.Or(err, ctx.Err())
		}
		if met[point.Shape] {
			continue
		}
		shape, err := shapes.Of(&point.Row)
		if err != nil {
			return nil, err
		}
		if shape == nil || point.Time < kept.measurementCutoff(source, shape, point.Other) {
			continue
		}
		met[point.Shape] = point.Shape != 0
		used.add(shape)
		if len(used.list) >= len(defined.list) && !slices.ContainsFunc(defined.list, func(one series.Series) bool { return !used.has[one] }) {
			break
		}
	}
	return used.list, nil
}

// seriesSet lists the distinct series of shapes.
type seriesSet struct {
	list []series.Series
	has  map[series.Series]bool
}

func (s *seriesSet) add(shape *series.Shape) {
	if s.has == nil {
		s.has = map[series.Series]bool{}
	}
	for _, one := range shape.Series {
		if !s.has[one] {
			s.has[one] = true
			s.list = append(s.list, one)
		}
	}
}
