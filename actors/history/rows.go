package history

import (
	"cmp"
	"math"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// maxGroupValues is the maximum number of values in a row group, a record that holds several measurements with the same
// time. The limit exists because reading one of them loads the whole record.
const maxGroupValues = 256

// putRows writes sorted measurements to b in uncompacted form, and updates the summary of the device's history.
func (r *Recorder) putRows(points []series.Point, b *wire.Batch) {
	for len(points) > 0 {
		n := r.groupLength(points)
		first := &points[0]
		if n == 1 {
			r.scratch = first.Row.Append(r.scratch[:0])
		} else {
			r.scratch = series.AppendGroup(r.scratch[:0], points[:n])
		}
		var key [24]byte
		r.pending.put(b, wire.ClassMeasurement, series.Key{Device: r.place.Device, Time: first.Time, N: first.N}.Append(key[:0], r.place.Tenant), r.scratch)
		r.advance(&points[n-1])
		r.mark.Late = r.mark.Late || first.Time < r.mark.Last
		r.mark.Rows = uint16(min(int(r.mark.Rows)+n, math.MaxUint16))
		points = points[n:]
	}
	r.noteIfBusy()
}

// groupLength returns how many of the leading measurements can share one uncompacted record. The result is at least 1.
// Only measurements with the same time can share a record.
func (r *Recorder) groupLength(points []series.Point) int {
	if len(points) == 1 {
		return 1
	}
	n := 0
	values := 0
	for ; n < min(len(points), series.MaxGroup); n++ {
		p := &points[n]
		values += len(p.Values)
		// A group also needs consecutive sequence numbers, numbered shapes and no additional fields.
		if p.Time != points[0].Time || int(p.N) != int(points[0].N)+n || values > maxGroupValues || p.Other != nil || p.Shape == 0 {
			break
		}
	}
	return max(1, n)
}

// eachRow decodes the measurements of an uncompacted record one at a time into *point, and calls visit after each. It
// stops when visit returns false. The decoded point shares memory with the record.
func eachRow(k series.Key, record []byte, reverse bool, point *series.Point, visit func() bool) error {
	var few [8][]byte
	rows := series.SplitRows(few[:0], record)
	for i := range rows {
		if reverse {
			i = len(rows) - 1 - i
		}
		point.Time = k.Time
		point.N = k.N + uint16(i)
		if err := series.ParseRow(rows[i], &point.Row); err != nil || !visit() {
			return err
		}
	}
	return nil
}

// rowBuffer collects measurements that are decoded from uncompacted records (rows). Their values share one slice, which
// avoids an allocation for each measurement.
type rowBuffer struct {
	points []series.Point
	bytes  int // the stored size of all rows that were ever added
	values []series.Number
	next   series.Point
}

// add decodes the measurements in an uncompacted record and appends them to the buffer. The buffer shares no memory
// with the record.
func (b *rowBuffer) add(key, record []byte) error {
	k, _, err := series.ParseKey(key)
	b.bytes += len(record)
	if err != nil {
		return err
	}
	return eachRow(k, record, false, &b.next, func() bool {
		p := b.next
		start := len(b.values)
		b.values = append(b.values, p.Values...)
		p.Values = slices.Clip(b.values[start:])
		p.Inline = slices.Clone(p.Inline)
		p.Other = slices.Clone(p.Other)
		b.points = append(b.points, p)
		return true
	})
}

// parseRows returns the measurements in an uncompacted record. The result shares no memory with the record.
func parseRows(key, record []byte) ([]series.Point, error) {
	var b rowBuffer
	err := b.add(key, record)
	return b.points, err
}

// rowAt returns the uncompacted measurement with the given key, or nil if there is none. Unlike pointAt, it does not
// search compacted chunks.
func (p *Place) rowAt(at series.Key) (*series.Point, error) {
	var rows []series.Point
	key := p.key(at.Time, at.N)
	record, found, err := p.State.Get(p.Shard, wire.ClassMeasurement, key, nil)
	if err == nil && found {
		rows, err = parseRows(key, record)
	} else if err == nil && at.N > 0 { // it may belong to the row group before it
		scan := p.State.Scan(p.Shard, wire.ClassMeasurement, p.key(at.Time, 0), key, true, func(key, record []byte) bool {
			rows, err = parseRows(key, record)
			return false
		})
		err = cmp.Or(err, scan)
	}
	if i := slices.IndexFunc(rows, func(row series.Point) bool { return row.N == at.N }); i >= 0 && err == nil {
		return &rows[i], nil
	}
	return nil, err
}
