package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/metering"
	"dormouse/internal/domain/reading"
)

// A rule that begins to evaluate a counter looks at up to earlierReadings stored measurements, which are at most
// earlierPeriod older than the last known value. This happens once for each rule and resource instance.
const (
	earlierReadings = 12
	earlierPeriod   = 90 * 24 * time.Hour
)

// ReadingsBefore returns the stored readings of a counter that precede its latest reading, oldest first. The latest
// reading has the time `at` and the value `last`. isStored is false if the stored measurements lack that reading or
// cannot serve as the counter's history.
//
// ReadingsBefore implements alarmrule.History.
func (d judgedDevice) ReadingsBefore(r *alarmrule.Rule, path lwm2m.Path, at reading.Time, last float64,
) (earlier []metering.CounterReading, isStored bool) {
	column := d.columnOf(r, path)
	if column.Series == "" || d.isShared(column, r.Field, path) {
		return nil, false
	}
	recorder, err := d.e.openRecorder(d.fx)
	d.fx.Fail(err)
	if err != nil {
		return nil, false
	}
	// A measurement has the time of its arrival or the device's timestamp, or both. The measurement of the last
	// known value shows which of its times the rule goes by.
	const millisecond = int64(time.Millisecond)
	newest := at.Order() / millisecond
	byDeviceTime := false
	from := newest - earlierPeriod.Milliseconds()
	to := max(at.Arrival/millisecond, newest) + 1
	ownFrom := recorder.Mark().OwnFrom
	isCut := false
	visit := func(p *series.Point, value series.Number) bool {
		if ownFrom == 0 || p.Time < ownFrom { // another system may have supplied this measurement
			isCut = true
			return false
		}
		if !isStored {
			byDeviceTime = p.Time != newest
			isStored = value.Float64() == last && (p.Time == newest || p.Device == newest)
			return true
		}
		ms := p.Time
		if byDeviceTime && p.Device != 0 {
			ms = p.Device
		}
		if ms < newest && ms >= from {
			earlier = append(earlier, metering.CounterReading{At: ms * millisecond, Total: value.Float64()})
			newest = ms
		}
		return len(earlier) < earlierReadings
	}
	d.fx.Fail(recorder.VisitRecent(column.Type, column.Fragment, column.Series, from, to, visit))
	slices.Reverse(earlier)
	if r.Field != "" && at.Stamp != 0 { // only decoded readings with timestamps have gaps
		all := append(earlier, metering.CounterReading{At: at.Order(), Total: last})
		kept := decoder.SinceLastGap(all)
		earlier = kept[:len(kept)-1]
		isCut = isCut || len(kept) < len(all)
	}
	if isCut && !slices.ContainsFunc(earlier, func(x metering.CounterReading) bool { return x.Total != last }) {
		return nil, false // the remaining readings do not show how the meter has arrived at the last known value
	}
	return earlier, isStored
}

// isShared reports whether the measurement series c also receives values from a source other than the given one. A
// source is a resource path and, optionally, the name of a field decoded from that resource. Measurements do not record
// their source, so the values in a shared series cannot be told apart.
func (d judgedDevice) isShared(c decoder.Column, field string, path lwm2m.Path) bool {
	isOtherField := func(f decoder.LastValue) bool { return f.Column == c && (f.Path != path || f.Name != field) }
	if slices.ContainsFunc(d.LastFields(), isOtherField) {
		return true
	}
	if !d.e.readValues() {
		d.fx.Fail(errValues)
	}
	for other := range d.e.values {
		if (other != path || field != "") && d.mappedColumn(other) == c {
			return true
		}
	}
	return false
}

// columnOf returns the measurement series that stores the values which rule r evaluates at path. It returns the zero
// Column if those values are not stored as measurements.
func (d judgedDevice) columnOf(r *alarmrule.Rule, path lwm2m.Path) (c decoder.Column) {
	if r.Field != "" {
		var arrival int64
		for _, f := range d.LastFields() {
			if f.Path == path && r.ReadsField(f.FieldKey) && f.Arrival > arrival { // several decoders may have had the field
				c = f.Column
				arrival = f.Arrival
			}
		}
		return c
	}
	return d.mappedColumn(path)
}

// mappedColumn returns the measurement series that stores the values of the resource at path. It returns the zero
// Column if the resource is not configured to produce measurements.
func (d judgedDevice) mappedColumn(path lwm2m.Path) (c decoder.Column) {
	types := d.e.protocols()
	reg := d.e.reg()
	resource := types.Resource(path, link.VersionOf(path.Object(), reg.Objects.Version(path.Object()), reg.Version))
	if resource == nil || resource.Mapping == nil || resource.Mapping.Measurement == nil {
		return c
	}
	c.Type = devicetype.Expand(resource.Mapping.Measurement.Type, path.Instance())
	c.Fragment, c.Series = types.SeriesName(resource.Mapping.Measurement, path, reg.IsFirstInstance(path))
	return c
}
