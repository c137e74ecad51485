package telemetry

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/metering"
	"dormouse/node/api"
	"dormouse/node/core/present"
	"dormouse/node/service/consumption"
)

// These limits apply to the readings of one device that are in memory at a time.
const (
	maxReadingsAround    = 60_000  // before the range, and again after it
	maxReadingsAtOnce    = 500_000 // beyond this, the periods are computed in several parts
	maxReadingsPerPeriod = 3_000_000
)

var errTooManyReadings = api.Refuse(api.ErrUnprocessable,
	"A device has more than %d million readings in one period. Choose period=day without sumPeriods.", maxReadingsPerPeriod/1_000_000)

// meterReader reads the requested series of one device.
type meterReader struct {
	shardMeasurements
	place   history.Place
	request *consumption.Request
	read    *int64 // the number of measurements within the range that the call has read
	meter   *metering.Meter
	service metering.Service
	cutoff  int64 // see metering.Meter.ErasedUntil

	shapes  *history.ShapeTable
	columns []meterColumn // for each shape in shapes.Own
	current []meterColumn // for each layout of the readings that are being scanned

	predecessor, successor ids.Object
}

// meterColumn says where the requested series is in the measurements of one shape.
type meterColumn struct {
	index     int // among the measurement's values, or -1 if the shape lacks the series
	otherUnit bool
}

// readDevice returns everything that the request asks about the device. The tenant's name is given as stored in records.
func (r *meterReader) readDevice(tenant string) (results consumption.DeviceResults, err error) {
	results.Endpoint, err = r.readRegistration()
	if err == nil {
		err = r.readCutoff(tenant)
	}
	if err == nil {
		results.Periods, err = r.results()
	}
	if err == nil && r.request.WithGroups {
		results.Groups, err = directGroups(&r.place)
	}
	results.Predecessor = r.predecessor
	results.Successor = r.successor
	return results, err
}

func (r *meterReader) columnOf(shape *series.Shape) meterColumn {
	if shape == nil {
		return meterColumn{index: -1}
	}
	for i, one := range shape.Series {
		if one.Fragment+"."+one.Name == r.request.Series {
			sameUnit := consumption.SameUnit(one.Unit, r.request.Unit) ||
				one.Unit == "" && r.request.Unit == consumption.NoUnit
			return meterColumn{i, !sameUnit}
		}
	}
	return meterColumn{index: -1}
}

// readRegistration sets the device's time in service, and returns its endpoint name if the request asks for it.
func (r *meterReader) readRegistration() (name string, err error) {
	record, found, err := r.place.State.Get(r.place.Shard, wire.ClassRegistration, wire.EndpointKey(r.place.Device.Endpoint()), nil)
	var g endpoint.Glimpse
	if err == nil && found {
		err = g.Parse(record)
	}
	if err != nil {
		return "", err
	}
	links, err := replacement.Parse(g.Replacement)
	r.predecessor = links.Previous.Device
	r.successor = links.Next.Device
	r.service = metering.Service{From: links.Previous.At, Until: links.Next.At, Tolerance: r.request.Tolerance}
	if r.request.WithReadings {
		name = string(g.Name)
	}
	return name, err
}

// readCutoff looks up until when the tenant has erased the device's data, if that affects the request.
func (r *meterReader) readCutoff(tenant string) error {
	if r.request.Plan.Kind != metering.Interval {
		return nil
	}
	c, err := history.ReadCutoff(r.place.State, r.place.Shard, tenant, r.place.Device)
	r.cutoff = max(0, c.Until.UnixMilli())
	return err
}

func (r *meterReader) begin(plan *metering.Plan) {
	r.meter.Begin(plan)
	r.meter.Unit = r.request.Unit
	r.meter.Service = r.service
	r.meter.ErasedUntil = r.cutoff
	r.meter.WithDials = r.request.WithReadings
}

// results returns the device's result for each period. They are incomplete if the call has read more than it may.
func (r *meterReader) results() ([]metering.Result, error) {
	plan := &r.request.Plan
	if found, err := r.findSeries(); err != nil || !found {
		r.begin(plan)
		return r.meter.Results(), err
	}
	readBefore := *r.read
	results, err := r.applyPlan(plan, metering.Reach)
	if err != nil {
		return nil, err
	}
	firstFrom := func(from int64) (first metering.Reading) {
		if err == nil {
			first, err = r.firstReading(from)
		}
		return first
	}
	if !r.meter.NeedsLongReach(results, plan.Start.At-metering.LongReach.Milliseconds(), firstFrom) || err != nil {
		return results, err
	}
	*r.read = readBefore
	return r.applyPlan(plan, metering.LongReach)
}

// firstReading returns the first reading that is stored at or after the given time, or the zero value if there is none
// among the next maxSkipped measurements.
func (r *meterReader) firstReading(from int64) (first metering.Reading, err error) {
	const maxSkipped = 1000
	skipped := 0
	err = r.scan(from, r.to, func(some *readings, e *series.Entry, c meterColumn) bool {
		if c.index >= 0 && !c.otherUnit {
			some.setReading(&first, e, c.index)
			return false
		}
		skipped++
		return skipped < maxSkipped
	})
	return first, err
}

// applyPlan computes the device's results from its readings since lookBack before the plan's range.
func (r *meterReader) applyPlan(plan *metering.Plan, lookBack time.Duration) ([]metering.Result, error) {
	readBefore := *r.read
	count := len(plan.Periods)
	if err := r.loadReadings(plan, lookBack); err == nil {
		return r.meter.Results(), nil
	} else if count == 1 || !errors.Is(err, errTooManyReadings) {
		return nil, err
	}
	*r.read = readBefore
	first, err := r.applyPlan(plan.Part(0, count/2), lookBack)
	if err != nil {
		return nil, err
	}
	second, err := r.applyPlan(plan.Part(count/2, count), lookBack)
	return append(first, second...), err
}

// loadReadings gives the meter the readings in and around the plan's range. Those around it show the meter's pattern,
// and those that are stored after it may have been measured within it.
func (r *meterReader) loadReadings(plan *metering.Plan, lookBack time.Duration) error {
	m := r.meter
	start := plan.Start.At
	end := plan.End()
	r.begin(plan)
	limit := maxReadingsAtOnce
	after := 0
	hasDeviceTimes := false
	if len(plan.Periods) == 1 {
		limit = maxReadingsPerPeriod
	}
	add := func(some *readings, e *series.Entry, c meterColumn) {
		if c.index < 0 {
			return
		}
		last := len(m.Readings)
		m.Readings = append(m.Readings, metering.Reading{})
		some.setReading(&m.Readings[last], e, c.index)
		switch at := m.Readings[last].Time(); {
		case c.otherUnit:
			m.SkipOtherUnit(at)
			m.Readings = m.Readings[:last]
		case at > end && after >= maxReadingsAround:
			m.Readings = m.Readings[:last]
		default:
			hasDeviceTimes = hasDeviceTimes || at != e.Time
			if at > end {
				after++
			}
		}
	}
	err := r.loadNewest(start-lookBack.Milliseconds(), start+1, add)
	if err != nil {
		return err
	}
	err = r.scan(start+1, end+1+metering.Reach.Milliseconds(), func(some *readings, e *series.Entry, c meterColumn) bool {
		add(some, e, c)
		if e.Time <= end {
			*r.read++
		}
		return *r.read <= r.request.MaxRead && len(m.Readings) <= limit
	})
	if len(m.Readings) > limit {
		return errTooManyReadings
	}
	if err == nil && hasDeviceTimes {
		m.OwnFrom, err = r.ownFrom()
	}
	return err
}

// loadNewest makes the meter's readings the newest maxReadingsAround of those that add appends for the time range [from, to).
// It reads one time bucket after another, newest first, so that it can stop early.
func (r *meterReader) loadNewest(from, to int64, add func(*readings, *series.Entry, meterColumn)) error {
	m := r.meter
	from = max(from, r.from)
	for to = min(to, r.to); from < to && len(m.Readings) < maxReadingsAround; {
		newer := len(m.Readings)
		begin := max(from, series.BucketOf(to-1).Start())
		err := r.scan(begin, to, func(some *readings, e *series.Entry, c meterColumn) bool {
			if len(m.Readings) == newer+2*maxReadingsAround {
				m.Readings = slices.Delete(m.Readings, newer, newer+maxReadingsAround)
			}
			add(some, e, c)
			return true
		})
		if err != nil {
			return err
		}
		slices.Reverse(m.Readings[newer:])
		to = begin
	}
	m.Readings = m.Readings[:min(len(m.Readings), maxReadingsAround)]
	slices.Reverse(m.Readings)
	return nil
}

// setReading makes a zero Reading one value of a measurement with its times.
func (some *readings) setReading(r *metering.Reading, e *series.Entry, column int) {
	deviceTime := int64(0)
	if e.Device != 0 || e.HasOther() {
		row := some.Row(e)
		deviceTime = present.DeviceTime(&row)
	}
	r.Set(e.Time, deviceTime, some.Values[int(e.First)+column])
}

// ownFrom returns the device's history.Mark.OwnFrom, or 0 if it is not an LwM2M device.
func (r *meterReader) ownFrom() (int64, error) {
	record, found, err := r.place.State.Get(r.place.Shard, wire.ClassContact, wire.EndpointKey(r.place.Device.Endpoint()), nil)
	var contact endpoint.Contact
	if err == nil && found {
		err = contact.Parse(record)
	}
	mark, _ := history.ParseMark(contact.Data) // a device without data has no mark
	return mark.OwnFrom, err
}

// findSeries loads the device's shapes, and reports whether the device may have readings of the series.
func (r *meterReader) findSeries() (found bool, err error) {
	if r.isEmpty() {
		return false, nil
	}
	var shapes []series.Shape
	if r.shapes, shapes, err = loadShapes(r.ctx, &r.place, r.shared); err != nil {
		return false, err
	}
	r.Wanted = r.needsColumn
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

// scan calls visit for the device's measurements in the time range [from, to), until visit returns false.
func (r *meterReader) scan(from, to int64, visit func(*readings, *series.Entry, meterColumn) bool) error {
	for some, err := range r.between(r.place.Device, from, to) {
		if err != nil {
			return err
		}
		r.current = r.current[:0]
		for _, shape := range some.Shapes {
			r.current = append(r.current, r.columnOf(shape))
		}
		for i := range some.Entries {
			e := &some.Entries[i]
			if !visit(some, e, r.current[e.Layout]) {
				return nil
			}
		}
	}
	return nil
}
