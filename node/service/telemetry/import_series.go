package telemetry

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// TypedSeries is a series with the type of the measurements that hold it.
type TypedSeries struct {
	series.Series
	Type string
}

// DefinedSeries returns the series of a source's shapes, once for each unit and type. A shape outlives its measurements.
func (s *Service) DefinedSeries(source ids.Object) ([]TypedSeries, error) {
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

// EachShape visits the shapes of all sources of the tenant. It reads no measurements.
func (s *Service) EachShape(ctx context.Context, visit func(*series.Shape)) error {
	for shard := range ids.Shard(s.Env.Shards) {
		tenant, found, err := history.TenantOf(s.State, shard, s.tenant)
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		prefix := binary.BigEndian.AppendUint16(nil, uint16(tenant))
		var damage error
		err = s.State.Scan(shard, wire.ClassShape, prefix, wire.PrefixEnd(prefix), false, func(key, stored []byte) bool {
			isShape, _ := classifyShapeKey(key)
			if !isShape {
				return true
			}
			var shape series.Shape
			shape, damage = series.ParseShape(stored)
			if damage == nil {
				visit(&shape)
			}
			return damage == nil && ctx.Err() == nil
		})
		err = cmp.Or(err, damage, ctx.Err())
		if err != nil {
			return err
		}
	}
	return nil
}

// SeriesWithValues returns the series in which a source has values that have not expired, once for each unit and type, and
// with the most recently used first. It reads measurements until it has seen all defined series. If there are too many
// measurements, it returns all defined series.
func (s *Service) SeriesWithValues(ctx context.Context, source ids.Object) ([]TypedSeries, error) {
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
		if len(used.list) >= len(defined.list) && !slices.ContainsFunc(defined.list, func(one TypedSeries) bool { return !used.has[one] }) {
			break
		}
	}
	return used.list, nil
}

// seriesSet lists the distinct series of shapes.
type seriesSet struct {
	list []TypedSeries
	has  map[TypedSeries]bool
}

func (s *seriesSet) add(shape *series.Shape) {
	if s.has == nil {
		s.has = map[TypedSeries]bool{}
	}
	for _, untyped := range shape.Series {
		one := TypedSeries{untyped, shape.Type}
		if !s.has[one] {
			s.has[one] = true
			s.list = append(s.list, one)
		}
	}
}
