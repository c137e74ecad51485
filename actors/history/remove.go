package history

import (
	"cmp"
	"errors"
	"fmt"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ErrPacking is returned if measurements cannot be removed because the shard is compacting its measurements. This lasts
// only a moment, so the caller should retry.
var ErrPacking = errors.New("measurements are being packed")

// maxRead is the approximate number of values that one call of Remove reads. It keeps the batch small
// and delays the shard's other devices by only a few milliseconds.
const maxRead = 20 * series.MaxChunk

// Remove deletes the measurements that the predicate selects in the range [from, to) of Unix milliseconds.
//
// One call does a limited amount of work. It returns 0 when finished, and otherwise the time at which to resume. The
// caller must commit b before resuming.
func (r *Recorder) Remove(from, to int64, which func(*series.Point, *series.Shape) bool, b *wire.Batch) (behind int64, err error) {
	p := r.view()
	all := Everyone{State: p.State, Shard: p.Shard, Tenant: p.Tenant}
	from, to, err = all.NarrowToMeasurements(from, to)
	if err != nil {
		return 0, err
	}
	return r.RemoveWithin(from, to, which, b)
}

// RemoveWithin is like [Recorder.Remove] for a range that comes from [Everyone.NarrowToMeasurements]. Narrowing steps
// over the records that have just been deleted, so a caller that deletes from many devices must do it only once.
func (r *Recorder) RemoveWithin(from, to int64, which func(*series.Point, *series.Shape) bool, b *wire.Batch) (behind int64, err error) {
	p := r.view()
	defer r.pending.note(b, len(b.Bytes()))
	if r.packer.isStepping() {
		return 0, ErrPacking
	}
	shapes, err := p.ShapeTable()
	if err != nil || from >= to {
		return 0, err
	}
	goes := func(point *series.Point) bool {
		if point.Time < from || point.Time >= to {
			return false
		}
		shape, err := shapes.Of(&point.Row)
		isSelected := err == nil && shape != nil && which(point, shape)
		if isSelected && r.onRemove != nil {
			r.onRemove(point, shape)
		}
		return isSelected
	}
	read := 0
	for bucket := series.BucketOf(from); bucket <= series.BucketOf(to-1) && behind == 0; bucket++ {
		if read >= maxRead {
			return bucket.Start(), nil
		}
		if behind, err = p.removeFrom(max(from, bucket.Start()), min(to, bucket.End()), goes, &read, b); err != nil {
			return 0, fmt.Errorf("cannot remove the measurements of device %s: %w", p.Device, err)
		}
	}
	return behind, nil
}

// removeFrom deletes the measurements that the predicate selects in [from, to), which must lie within one time bucket.
// It counts the values that it examines in *read, and stops early once that reaches maxRead. It returns the time at
// which to resume, or 0 if it has finished.
func (p *Place) removeFrom(from, to int64, goes func(*series.Point) bool, read *int, b *wire.Batch) (behind int64, err error) {
	start, end := p.key(from, 0), p.end(to)
	scan := p.State.Scan(p.Shard, wire.ClassMeasurement, start, end, false, func(key, value []byte) bool {
		var rows []series.Point
		rows, err = parseRows(key, value)
		if stay := remaining(rows, goes, read); err == nil && len(stay) < len(rows) {
			b.Delete(wire.ClassMeasurement, key)
			for i := range stay { // the rest of a row group may have gaps
				b.Put(wire.ClassMeasurement, p.key(stay[i].Time, stay[i].N), stay[i].Row.Append(nil))
			}
		}
		return err == nil
	})
	err = cmp.Or(err, scan)
	if err == nil {
		start, err = p.groupStart(series.BucketOf(from).Start(), from)
	}
	if err != nil {
		return 0, err
	}
	scan = p.State.Scan(p.Shard, wire.ClassChunk, start, end, false, func(key, value []byte) bool {
		k, _, bad := series.ParseKey(key)
		if bad == nil && *read >= maxRead && k.Time > from {
			behind = k.Time
			return false
		}
		var points []series.Point
		err = bad
		if err == nil {
			points, err = series.ParseChunk(append([]byte(nil), value...), k.Time, nil)
		}
		if err != nil {
			return false
		}
		if stay := remaining(points, goes, read); len(stay) < len(points) {
			b.Delete(wire.ClassChunk, key)
			// Rewrite a chunk that is only partly deleted.
			if len(stay) > 0 {
				b.Put(wire.ClassChunk, p.key(stay[0].Time, stay[0].N), series.AppendChunk(nil, stay))
			}
		}
		return true
	})
	return behind, cmp.Or(err, scan)
}

// remaining returns the points that the predicate does not select, and adds the number of all values to *read.
func remaining(points []series.Point, goes func(*series.Point) bool, read *int) (stay []series.Point) {
	for i := range points {
		*read += max(1, len(points[i].Values))
		if !goes(&points[i]) {
			stay = append(stay, points[i])
		}
	}
	return stay
}
