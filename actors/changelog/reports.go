package changelog

import (
	"cmp"
	"encoding/binary"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// The body of a change to a measurement, an event or an alarm contains the item's stored record (see
// codec/series).

// LogMeasurement adds a new measurement to the change log. The entry includes the measurement's type and
// series names (its shape), so that it can be read on its own. The stored measurement, in contrast, refers to
// its shape only by number.
func (s *Subject) LogMeasurement(b *wire.Batch, shape *series.Shape, p *series.Point) {
	if !s.Wants(Measurements) {
		return
	}
	var inline, body [256]byte
	row := p.Row
	row.Shape, row.Inline, row.Other = 0, shape.Append(inline[:0]), BlankURLsOfJSON(row.Other)
	s.Append(b, Measurements, Created, row.Append(appendKey(body[:0], p.Time, p.N)))
}

// LogMeasurementDeletion logs the deletion of a measurement of the given type. A measurement does not store its arrival, so
// its own time counts unless the subject has an Arrival.
func (s *Subject) LogMeasurementDeletion(b *wire.Batch, k series.Key, measurementType string) {
	if s.Wants(Measurements) {
		at := cmp.Or(s.Arrival, time.UnixMilli(max(k.Time, 1))) // 0 would be stored as no time
		s.logDatedDeletion(b, Measurements, Deletion{ID: k.ID(), Type: measurementType}, at)
	}
}

// ParseMeasurement decodes the body of a change that LogMeasurement logged. The returned row aliases
// c.Body.
func ParseMeasurement(c *Change) (k series.Key, shape series.Shape, row series.Row, err error) {
	f := wire.NewFields(c.Body)
	k = readKey(c, &f)
	parseErr := series.ParseRow(f.Rest(), &row)
	err = cmp.Or(parseErr, f.Err())
	if err == nil {
		shape, err = series.ParseShape(row.Inline)
	}
	return k, shape, row, err
}

// RememberEventArrival notes in the new event e that it stems from data which arrived earlier.
func (s *Subject) RememberEventArrival(e *series.Event) {
	e.Arrived = cmp.Or(s.datedArrival(), e.Arrived)
}

// LogEvent logs the state of an event after the given action. For a deletion, it logs only the ID and
// the type of the event.
func (s *Subject) LogEvent(b *wire.Batch, action Action, k series.Key, e *series.Event) {
	switch {
	case !s.Wants(Events):
	case action == Deleted:
		s.logDatedDeletion(b, Events, Deletion{ID: k.ID(), Type: e.Type}, e.Arrival())
	default:
		shown := series.Event{Report: e.Report, File: e.File, Arrived: e.Arrived} // omit Cause, which is a hash of a value
		shown.Text, shown.Other = BlankURLs(e.Text), BlankURLsOfJSON(e.Other)
		s.Append(b, Events, action, shown.Append(wire.AppendText(appendKey(nil, k.Time, k.N), s.sourceName())))
	}
}

// ParseEvent decodes the body of a change that LogEvent logged for a created or updated event. name is
// the name of the event's managed object.
func ParseEvent(c *Change) (k series.Key, name string, e *series.Event, err error) {
	f := wire.NewFields(c.Body)
	k = readKey(c, &f)
	name = f.Text()
	e, _, _, err = series.ParseReport(k, f.Rest())
	if err == nil && e == nil {
		err = series.ErrRecord
	}
	return k, name, e, cmp.Or(err, f.Err())
}

func appendKey(dst []byte, ms int64, n uint16) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(dst, uint64(ms)), uint64(n))
}

func readKey(c *Change, f *wire.Fields) series.Key {
	return series.Key{Device: c.Device, Time: int64(f.Uvarint()), N: uint16(f.Uvarint())}
}
