package history

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// measurements moves the device's measurements to the new tenant, oldest time bucket first, until this step
// of the transfer reaches its size limit. It reports whether all measurements have been moved.
func (s *step) measurements() (done bool, err error) {
	var buckets []series.Bucket
	for _, class := range []wire.Class{wire.ClassChunk, wire.ClassMeasurement} {
		for b, err := range s.from.buckets(class) {
			if err != nil {
				return false, err
			}
			buckets = append(buckets, b)
		}
	}
	slices.Sort(buckets)
	shapes, err := s.from.ShapeTable()
	if err != nil {
		return false, err
	}
	for _, bucket := range slices.Compact(buckets) {
		points, whole, err := s.takePoints(bucket)
		if err == nil {
			err = s.putPoints(points, shapes)
		}
		if err != nil || !whole {
			return false, err
		}
	}
	return true, nil
}

// takePoints removes the device's measurements in one time bucket from the old tenant and returns them. It stops at the
// step's size limit, and reports whether it emptied the bucket.
func (s *step) takePoints(bucket series.Bucket) (points []series.Point, whole bool, err error) {
	size := len(s.batch.Bytes())
	for _, class := range []wire.Class{wire.ClassChunk, wire.ClassMeasurement} {
		from, to := s.from.bucketRange(bucket)
		whole = true
		scan := s.from.State.Scan(s.from.Shard, class, from, to, false, func(key, value []byte) bool {
			whole = !s.full() && size < s.limit
			if !whole {
				to = bytes.Clone(key)
				return false
			}
			var some []series.Point
			some, err = s.parsePoints(class, key, value, points == nil)
			for i := range some {
				s.movedValues += max(1, len(some[i].Values))
			}
			if points == nil {
				points = some
			} else {
				points = append(points, some...)
			}
			size += len(value)
			return err == nil
		})
		err = cmp.Or(err, scan)
		if err == nil {
			err = s.from.dropRange(class, from, to, s.batch)
		}
		if err != nil || !whole {
			break
		}
	}
	return points, whole, err
}

// parsePoints decodes a stored record that holds one measurement (a row) or many (a chunk). It returns
// nothing for a row that compaction has already copied into a chunk but not yet deleted. The first chunk of a time bucket
// overwrites the points of the previous bucket.
func (s *step) parsePoints(class wire.Class, key, value []byte, isFirst bool) ([]series.Point, error) {
	if class == wire.ClassChunk {
		k, _, err := series.ParseKey(key)
		if err != nil {
			return nil, err
		}
		if !isFirst {
			return series.ParseChunk(bytes.Clone(value), k.Time, nil)
		}
		s.spare, err = series.ParseChunkInto(s.spare, bytes.Clone(value), k.Time, math.MinInt64, math.MaxInt64, nil)
		return s.spare, err
	}
	if at := s.packer.at; len(at) == len(key) && bytes.Equal(at[:4], key[:4]) && bytes.Compare(key, at) <= 0 {
		s.movedValues++
		return nil, nil
	}
	return parseRows(key, value)
}

// putPoints writes the measurements of one time bucket to the device's new tenant. It omits those that the transfer's
// filter rejects.
func (s *step) putPoints(points []series.Point, shapes *ShapeTable) error {
	kept := points[:0]
	var previous, redacted *series.Shape // consecutive measurements usually have the same shape
	var number uint32                    // of redacted in the new tenant
	for i := range points {
		p := &points[i]
		shape, err := shapes.Of(&p.Row)
		if err != nil {
			return err
		}
		if shape == nil || !s.sieve.Measurement(p, shape) {
			continue
		}
		if shape != previous || len(p.Other) > 0 {
			previous = shape
			redacted = redactPoint(p, shape)
			number, err = s.shapeNumber(redacted, s.batch)
			if err != nil {
				return err
			}
		}
		p.Shape = number
		p.Inline = nil
		if p.Shape == 0 {
			p.Inline = redacted.Append(nil)
		}
		kept = append(kept, *p)
	}
	if len(kept) == 0 {
		return nil
	}
	for i := range kept {
		s.mark.Device = max(s.mark.Device, kept[i].Device)
	}
	bucket := series.BucketOf(kept[0].Time)
	hasOwn, err := s.view().hasPointsIn(bucket)
	if err != nil {
		return err
	}
	if !hasOwn && !s.takesRows(bucket) && isAscending(kept) { // the usual case, with nothing to avoid or to merge with
		(&merger{recorder: s.Recorder, batch: s.batch}).putChunks(kept)
		s.advance(&kept[len(kept)-1])
		return nil
	}
	if err := s.avoidOwnPoints(kept); err != nil {
		return err
	}
	return s.write(kept, s.batch)
}

func isAscending(points []series.Point) bool {
	for i := 1; i < len(points); i++ {
		if compare(&points[i-1], &points[i]) >= 0 {
			return false
		}
	}
	return true
}

// hasPointsIn reports whether the device has a measurement in a time bucket.
func (p *Place) hasPointsIn(b series.Bucket) (bool, error) {
	from, to := p.bucketRange(b)
	for _, class := range []wire.Class{wire.ClassChunk, wire.ClassMeasurement} {
		key, err := firstKey(p.State, p.Shard, class, from, to)
		if err != nil || key != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// avoidOwnPoints keeps the given measurements from overwriting the device's committed ones. Each measurement whose key
// is taken gets a new sequence number. The slice is sorted in place.
func (r *Recorder) avoidOwnPoints(points []series.Point) error {
	byKey := func(a, b series.Point) int { return compare(&a, &b) }
	slices.SortFunc(points, byKey)
	var clashing []int
	next := map[int64]int{} // for each time with a clash, the first unused sequence number
	for own, err := range r.place.Points(points[0].Time, points[len(points)-1].Time+1, false, noColumns) {
		if err != nil {
			return err
		}
		i, clash := slices.BinarySearchFunc(points, *own, byKey)
		if clash {
			clashing = append(clashing, i)
		}
		if _, noted := next[own.Time]; clash || noted {
			next[own.Time] = int(own.N) + 1
		}
	}
	if len(clashing) == 0 {
		return nil
	}
	for i := range points {
		if n, noted := next[points[i].Time]; noted {
			next[points[i].Time] = max(n, int(points[i].N)+1)
		}
	}
	for _, i := range clashing {
		p := &points[i]
		if next[p.Time] > math.MaxUint16 {
			return ErrMany
		}
		p.N = uint16(next[p.Time])
		next[p.Time]++
	}
	slices.SortFunc(points, byKey)
	return nil
}
