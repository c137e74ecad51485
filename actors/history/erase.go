package history

import (
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Amounts are the numbers of a device's stored items.
type Amounts struct{ Measurements, Events, ClearedAlarms int64 }

// Count counts the device's items in the range [from, to), in Unix milliseconds. It calls check regularly, and stops
// with its error.
func (p *Place) Count(from, to int64, check func() error) (n Amounts, err error) {
	first, found, err := p.firstBucket(timeClasses...)
	if err != nil || !found {
		return n, err
	}
	from = max(from, first.Start())
	for _, err := range p.Points(from, to, false, noColumns) {
		if err == nil && n.Measurements%series.MaxChunk == 0 {
			err = check()
		}
		if err != nil {
			return n, err
		}
		n.Measurements++
	}
	for report, err := range p.Reports(from, to, false) {
		switch {
		case err != nil:
			return n, err
		case report.Event != nil:
			n.Events++
		case report.Alarm != nil:
			n.ClearedAlarms++
		}
	}
	return n, nil
}

// RemoveReports deletes the events and cleared alarms in the range [from, to), like [Recorder.Remove] does with
// measurements. It passes each deleted event to removed, which may add to b. Nothing enters the change log.
func (r *Recorder) RemoveReports(from, to int64, removed func(*series.Event), b *wire.Batch) (behind int64, err error) {
	all := Everyone{State: r.place.State, Shard: r.place.Shard, Tenant: r.place.Tenant}
	first, _, found, err := all.Span(wire.ClassReport)
	if err != nil || !found {
		return 0, err
	}
	defer r.pending.note(b, len(b.Bytes()))
	count := 0
	for report, err := range r.place.Reports(max(from, first.Start()), to, false) {
		if err != nil {
			return 0, err
		}
		if count >= stepReports && report.Key.Time > 0 {
			return report.Key.Time, nil
		}
		count++
		b.Delete(wire.ClassReport, report.Key.Append(nil, r.place.Tenant))
		if report.Event != nil {
			removed(report.Event)
		}
	}
	return 0, nil
}

// StripUnusedShapes removes the additional fields, such as a radio cell, from the shapes that no measurement uses any
// more. The names and units of the series stay, because they determine how the device's next values are named.
func (r *Recorder) StripUnusedShapes(b *wire.Batch) error {
	shapes, err := r.view().Shapes()
	if err != nil {
		return err
	}
	var unused []uint32
	for i := range shapes {
		if shapes[i].Other != "" {
			unused = append(unused, uint32(i+1))
		}
	}
	if len(unused) == 0 {
		return nil
	}
	all := Everyone{State: r.place.State, Shard: r.place.Shard, Tenant: r.place.Tenant}
	from, to, err := all.NarrowToMeasurements(0, series.MaxTime+1)
	if err != nil {
		return err
	}
	for point, err := range r.view().Points(from, to, false, noColumns) {
		if err != nil || len(unused) == 0 {
			return err
		}
		unused = slices.DeleteFunc(unused, func(number uint32) bool { return number == point.Shape })
	}
	for _, number := range unused {
		shape := shapes[number-1]
		shape.Other = ""
		r.pending.put(b, wire.ClassShape, r.place.shapeKey(number), shape.Append(nil))
	}
	r.shapes = nil
	r.mark.Shapes = [maxKnownShapes]Known{}
	return nil
}
