package telemetry

import (
	"context"
	"runtime"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/metering"
	"dormouse/node/internal/devicedata/consumption"
	"dormouse/node/owner"
	"dormouse/node/relations"
)

var readConsumption = owner.New("readConsumption", owner.Again, onSnapshot((*Service).readConsumption))

// ReadConsumption computes the consumption of some devices of one shard. It implements consumption.Reader.
func (s *Service) ReadConsumption(ctx context.Context, r consumption.Request) (consumption.Part, error) {
	if err := consumption.RequireLevel(s.Env.FormatLevel()); err != nil {
		return consumption.Part{}, err
	}
	return readConsumption.Call(ctx, s, r)
}

// shardMeasurements describes the measurements that a tenant has in one shard.
type shardMeasurements struct {
	place       history.Place // without a device
	shared      bool          // see Service.isShared
	kept        Kept
	oldest, end int64 // no visible measurement lies outside this time range, which may be empty
}

// measurementsIn waits until fewer than the maximum of reads over many devices are running, and then looks up the
// tenant's measurements in a shard. Unless it fails, the caller must call done when it has finished reading.
func (s *Service) measurementsIn(ctx context.Context, shard ids.Shard) (m shardMeasurements, done func(), err error) {
	m = shardMeasurements{place: history.Place{State: s.local(), Shard: shard}, kept: s.kept()}
	var found bool
	var first, last series.Bucket
	if m.place.Tenant, found, err = history.TenantOf(s.local(), shard, s.tenant); found && err == nil {
		all := history.Everyone{State: s.local(), Shard: shard, Tenant: m.place.Tenant}
		first, last, found, err = all.Span(wire.ClassMeasurement, wire.ClassChunk)
	}
	if found && err == nil {
		m.oldest, m.end = max(m.kept.Oldest(Measurements), first.Start()), last.End()
		m.shared, err = s.isShared(shard)
	}
	if err != nil {
		return m, nil, err
	}
	select {
	case bandReaders <- struct{}{}:
		return m, func() { <-bandReaders }, nil
	case <-ctx.Done():
		return m, nil, ctx.Err()
	}
}

func (m *shardMeasurements) isEmpty() bool { return m.oldest >= m.end }

// readConsumption applies the request's plan to each of its devices.
func (s *Service) readConsumption(ctx context.Context, _ owner.Here, r *consumption.Request) (part consumption.Part, err error) {
	tooLarge := len(r.IDs) > consumption.MaxDevicesPerCall || len(r.IDs)*len(r.Plan.Periods) > consumption.MaxResultsPerCall
	if tooLarge || !r.Plan.IsValid() {
		return part, owner.RequestError("the request for consumption has too many devices or periods, or an invalid plan")
	}
	stored, done, err := s.measurementsIn(ctx, r.In)
	if err != nil {
		return part, err
	}
	defer done()
	for _, id := range r.IDs {
		reader := meterReader{shardMeasurements: stored, request: r, read: &part.Read}
		reader.place.Device = id
		var results consumption.DeviceResults
		if results.Periods, err = reader.results(ctx); err == nil && r.WithGroups {
			results.Groups, err = s.directGroups(r.In, id)
		}
		if err != nil || part.Read > r.MaxRead {
			return part, err
		}
		part.Devices = append(part.Devices, results)
		runtime.Gosched() // an export takes minutes, and must not keep the devices' messages waiting
	}
	return part, nil
}

// directGroups returns the IDs of the objects that have the device as a child asset.
func (s *Service) directGroups(shard ids.Shard, device ids.Object) (groups []ids.Object, err error) {
	prefix := relations.Prefix(device, platform.AssetParents)
	err = s.local().Scan(shard, wire.ClassRelation, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		if link, ok := relations.ParseKey(key); ok {
			groups = append(groups, link.Other)
		}
		return true
	})
	return groups, err
}

// meterReader reads the requested series of one device.
type meterReader struct {
	shardMeasurements
	request *consumption.Request
	read    *int64 // the number of measurements that the call has read

	shapes  *history.ShapeTable
	columns []meterColumn // for each shape in shapes.Own
}

// meterColumn says where the requested series is in the measurements of one shape.
type meterColumn struct {
	index     int // among the measurement's values, or -1 if the shape lacks the series
	otherUnit bool
}

func (r *meterReader) columnOf(shape *series.Shape) meterColumn {
	for i, one := range shape.Series {
		if one.Fragment+"."+one.Name == r.request.Series {
			sameUnit := consumption.SameUnit(one.Unit, r.request.Unit) ||
				one.Unit == "" && r.request.Unit == consumption.NoUnit
			return meterColumn{i, !sameUnit}
		}
	}
	return meterColumn{index: -1}
}

// results returns the device's result for each period. They are incomplete if the call has read more than it may.
func (r *meterReader) results(ctx context.Context) ([]metering.Result, error) {
	plan := &r.request.Plan
	if found, err := r.findSeries(ctx); err != nil || !found {
		return metering.NewMeter(plan).Results(), err
	}
	afterStart, afterEnd := plan.Start.At+1, plan.End()+1
	if plan.Kind != metering.Total {
		return r.applyPlan(ctx, afterStart, afterEnd)
	}
	var baseline metering.Baseline
	lookBack := func(from, to int64) error {
		return r.scan(ctx, from, to, true, func(p *series.Point, c meterColumn) bool {
			return c.index < 0 || c.otherUnit || !baseline.Add(p.Time, p.Values[c.index])
		})
	}
	applyFromBaseline := func() ([]metering.Result, error) {
		from, found := baseline.Time()
		if !found {
			from = afterStart
		}
		return r.applyPlan(ctx, from, afterEnd+metering.Reach.Milliseconds())
	}
	earliest := plan.Start.At - metering.Reach.Milliseconds()
	if err := lookBack(earliest, afterStart); err != nil {
		return nil, err
	}
	results, err := applyFromBaseline()
	if err != nil || !baseline.MayBeStuck(results) {
		return results, err
	}
	if err := lookBack(plan.Start.At-metering.StandstillReach.Milliseconds(), earliest); err != nil || baseline.IsConstant() {
		return results, err
	}
	return applyFromBaseline()
}

// applyPlan computes the device's results from its readings in the time range [from, to).
func (r *meterReader) applyPlan(ctx context.Context, from, to int64) ([]metering.Result, error) {
	meter := metering.NewMeter(&r.request.Plan)
	err := r.scan(ctx, from, to, false, func(p *series.Point, c meterColumn) bool {
		switch {
		case !meter.Wants(p.Time):
			return false
		case c.otherUnit:
			meter.SkipOtherUnit(p.Time)
		case c.index >= 0:
			meter.Add(p.Time, p.Values[c.index])
		}
		return true
	})
	return meter.Results(), err
}

// findSeries loads the device's shapes, and reports whether the device may have readings of the series.
func (r *meterReader) findSeries(ctx context.Context) (found bool, err error) {
	if r.isEmpty() {
		return false, nil
	}
	var shapes []series.Shape
	if r.shapes, shapes, err = loadShapes(ctx, &r.place, r.shared); err != nil {
		return false, err
	}
	for i := range shapes {
		r.columns = append(r.columns, r.columnOf(&shapes[i]))
		found = found || r.columns[i].index >= 0
	}
	return found || len(r.shapes.Own) >= history.MaxShapes, nil // further shapes may be stored inside the rows
}

// needsColumn implements history.Wanted. It is true for every column of a shape that is not known in advance.
func (r *meterReader) needsColumn(shape uint32, column int) bool {
	return r.shared || shape == 0 || int(shape) > len(r.shapes.Own) || r.columns[shape-1].index == column
}

// scan calls visit for the device's measurements in the time range [from, to), until visit returns false or the call
// has read more than it may. A measurement that has expired is passed on as one that lacks the series.
func (r *meterReader) scan(ctx context.Context, from, to int64, reverse bool, visit func(*series.Point, meterColumn) bool) error {
	for p, err := range r.place.Points(max(from, r.oldest), min(to, r.end), reverse, r.needsColumn) {
		if *r.read++; err == nil && *r.read%4096 == 0 {
			err = ctx.Err()
		}
		if err != nil || *r.read > r.request.MaxRead {
			return err
		}
		shape, err := r.shapes.Of(&p.Row)
		if err != nil {
			return err
		}
		column := meterColumn{index: -1}
		switch {
		case shape == nil || len(shape.Series) != len(p.Values):
		case len(r.kept.Rules) > 0 && p.Time < r.kept.measurementCutoff(r.place.Device, shape, p.Other):
		case r.shapes.IsOwn(&p.Row):
			column = r.columns[p.Shape-1]
		default:
			column = r.columnOf(shape)
		}
		if !visit(p, column) {
			break
		}
	}
	return nil
}
