package history

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Wanted is a function that selects which series to decode when compacted measurements are read. A series is
// identified by the number of the measurement's shape (type and series names) and its column within that
// shape. A nil Wanted selects all series.
type Wanted func(shape uint32, column int) bool

// Points returns an iterator over the device's measurements in the range [from, to) of Unix milliseconds. It yields
// each measurement once, oldest first unless reverse is true, and stops after an error. A point is valid only until the
// next iteration.
//
// Keep the range tight: every time bucket in it costs two lookups, even an empty one.
func (p *Place) Points(from, to int64, reverse bool, wanted Wanted) iter.Seq2[*series.Point, error] {
	from, to = max(from, 0), min(to, series.MaxTime+1)
	return func(yield func(*series.Point, error) bool) {
		if from >= to {
			return
		}
		first, last := series.BucketOf(from), series.BucketOf(to-1)
		for i := 0; i <= int(last-first); i++ {
			b := first + series.Bucket(i)
			if reverse {
				b = last - series.Bucket(i)
			}
			if !p.bucket(max(from, b.Start()), min(to, b.End()), reverse, wanted, yield) {
				return
			}
		}
	}
}

// bucket yields the device's measurements in the time range [from, to), which must lie within one time
// bucket. It merges the individually stored measurements with the compacted ones. It returns false if the
// iteration must stop.
func (p *Place) bucket(from, to int64, reverse bool, wanted Wanted, yield func(*series.Point, error) bool) bool {
	var packed func() (*series.Point, error, bool)
	stop := func() {}
	defer func() { stop() }()
	var next *series.Point
	var err error
	more := false
	begun := false
	row := series.Point{}
	var failed error
	// before yields the packed points that precede row. It skips a packed point that has the row's key,
	// because that is the row itself.
	before := func(row *series.Point) bool {
		if !begun { // start late, so that a row that is packed concurrently is seen at least once
			packed, stop = iter.Pull2(p.packed(from, to, reverse, wanted))
			next, err, more = packed()
			begun = true
		}
		for ; more; next, err, more = packed() {
			if err != nil {
				return false
			}
			c := 1
			if row != nil {
				c = compare(next, row)
				if reverse {
					c = -c
				}
			}
			if row != nil && c > 0 {
				return true
			}
			if (row == nil || c < 0) && !yield(next, nil) {
				return false
			}
		}
		return err == nil
	}
	going := true
	scan := p.State.Scan(p.Shard, wire.ClassMeasurement, p.key(from, 0), p.end(to), reverse, func(key, value []byte) bool {
		k, _, bad := series.ParseKey(key)
		failed = bad
		if failed == nil {
			failed = eachRow(k, value, reverse, &row, func() bool {
				going = before(&row) && yield(&row, nil)
				return going
			})
		}
		return going && failed == nil
	})
	going = going && failed == nil && scan == nil
	if going && !begun { // without rows there is nothing to merge, and pulling the packed points would be much slower
		for next, err = range p.packed(from, to, reverse, wanted) {
			going = err == nil && yield(next, nil)
			if !going {
				break
			}
		}
	} else {
		going = going && before(nil)
	}
	if err := cmp.Or(failed, scan, err); err != nil {
		yield(nil, fmt.Errorf("cannot read the measurements of device %s: %w", p.Device, err))
		return false
	}
	return going
}

// end returns the exclusive upper key bound for a scan of the device's records before the given time (Unix
// milliseconds). It also works if that time is the end of a time bucket.
func (p *Place) end(to int64) []byte { return wire.PrefixEnd(p.key(to-1, 1<<16-1)) }

func compare(a, b *series.Point) int {
	k := series.Key{Time: a.Time, N: a.N}
	return k.Compare(series.Key{Time: b.Time, N: b.N})
}

// packed returns an iterator over the device's compacted measurements in the time range [from, to). The range must lie
// within one time bucket.
func (p *Place) packed(from, to int64, reverse bool, wanted Wanted) iter.Seq2[*series.Point, error] {
	// Chunks with several measurements never overlap, but a late measurement gets a chunk of its own, whose time may
	// fall inside a larger chunk. Each larger chunk is therefore merged with the single-measurement chunks that follow
	// it. These groups are in time order.
	return func(yield func(*series.Point, error) bool) {
		var held []series.Point // read but not yet yielded, in scan order
		going := true
		// release yields the held points up to a key.
		release := func(upTo series.Key) bool {
			for ; going && len(held) > 0; held = held[1:] {
				point := &held[0]
				if (series.Key{Time: point.Time, N: point.N}).Compare(upTo) > 0 {
					break
				}
				going = point.Time < from || point.Time >= to || yield(point, nil)
			}
			return going
		}
		all := series.Key{Time: math.MaxInt64}
		start, failed := p.groupStart(series.BucketOf(from).Start(), from)
		if failed != nil {
			yield(nil, failed)
			return
		}
		scan := p.State.Scan(p.Shard, wire.ClassChunk, start, p.end(to), reverse, func(key, value []byte) bool {
			var k series.Key
			k, _, failed = series.ParseKey(key)
			if failed != nil || !reverse && !release(k) {
				return false
			}
			if k.Time < from && series.ChunkLen(value) == 1 {
				return true
			}
			var points []series.Point
			points, failed = series.ParseChunk(slices.Clone(value), k.Time, wanted)
			switch {
			case failed != nil:
				return false
			case reverse && len(points) == 1: // the enclosing multi-row chunk comes later in the scan
				held = append(held, points[0])
			case reverse:
				slices.Reverse(held)
				if len(held) > 0 {
					points = mergeSorted(points, held)
				}
				held = points
				slices.Reverse(held)
				return release(all)
			case len(points) == 1:
				going = yield(&points[0], nil)
			case len(held) > 0:
				held = mergeSorted(held, points)
			default:
				held = points
			}
			return going
		})
		failed = cmp.Or(failed, scan)
		if failed != nil && going {
			yield(nil, failed)
			return
		}
		release(all)
	}
}

// groupStart returns the key at which to start scanning compacted records for the measurements at or after a given
// time. The key may lie before that time, because a record is keyed by its first measurement.
func (p *Place) groupStart(bucket, from int64) (key []byte, err error) {
	key = p.key(bucket, 0)
	if from == bucket {
		return key, nil
	}
	// Find the last preceding chunk with several measurements, or else use the start of the time bucket. The key stays
	// valid during a concurrent merge, which always leaves a chunk there.
	scan := p.State.Scan(p.Shard, wire.ClassChunk, key, p.key(from, 0), true, func(k, value []byte) bool {
		if series.ChunkLen(value) == 1 {
			return true
		}
		key = slices.Clone(k)
		return false
	})
	return key, scan
}

// pointAt returns the measurement with the given key, or nil if there is none. It searches both compacted and
// uncompacted measurements.
func (p *Place) pointAt(at series.Key) (point *series.Point, err error) {
	key := p.key(at.Time, at.N)
	point, err = p.rowAt(at)
	if point != nil || err != nil {
		return point, err
	}
	scan := p.State.Scan(p.Shard, wire.ClassChunk, p.key(series.BucketOf(at.Time).Start(), 0), append(key, 0), true, func(key, value []byte) bool {
		var k series.Key
		var points []series.Point
		k, _, err = series.ParseKey(key)
		if err == nil {
			points, err = series.ParseChunkBetween(slices.Clone(value), k.Time, at.Time, at.Time+1, nil)
		}
		if i := slices.IndexFunc(points, func(p series.Point) bool { return p.N == at.N }); i >= 0 {
			point = &points[i]
		}
		return err == nil && point == nil && series.ChunkLen(value) == 1
	})
	return point, cmp.Or(err, scan)
}
