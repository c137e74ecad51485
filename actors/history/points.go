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

// Wanted says which columns of a chunk are worth reading; nil: all.
type Wanted func(shape uint32, column int) bool

// Points are the measurements of the device from a time on and before another, in Unix ms,
// in order of time, or the newest first with reverse. Those that are packed and not removed
// yet come once. A point is valid until the next one. An error ends them. Each bucket between
// the two times costs two look-ups, so who asks bounds them by the age that data reaches.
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

// bucket yields the points of a part of one bucket; false: enough.
func (p *Place) bucket(from, to int64, reverse bool, wanted Wanted, yield func(*series.Point, error) bool) bool {
	packed, stop := iter.Pull2(p.packed(from, to, reverse, wanted))
	defer stop()
	var next *series.Point
	var err error
	more, begun := false, false
	row, failed := series.Point{}, error(nil)
	// before yields what is packed and comes before the row; one that is equal is the row.
	before := func(row *series.Point) bool {
		if !begun { // only now, so that a row that is packed meanwhile is seen at least once
			next, err, more = packed()
			begun = true
		}
		for ; more && err == nil; next, err, more = packed() {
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
		if failed = bad; failed == nil {
			failed = series.ParseRow(value, &row.Row)
		}
		if failed != nil {
			return false
		}
		row.Time, row.N = k.Time, k.N
		going = before(&row) && yield(&row, nil)
		return going
	})
	going = going && failed == nil && scan == nil && before(nil)
	if err := cmp.Or(failed, scan, err); err != nil {
		yield(nil, fmt.Errorf("history: measurements of device %s: %w", p.Device, err))
		return false
	}
	return going
}

// end is the key behind all before the time to, which may be the end of a bucket.
func (p *Place) end(to int64) []byte { return wire.PrefixEnd(p.key(to-1, 1<<16-1)) }

func compare(a, b *series.Point) int {
	k := series.Key{Time: a.Time, N: a.N}
	return k.Compare(series.Key{Time: b.Time, N: b.N})
}

// packed yields the points of chunks in a part of one bucket.
//
// Chunks of several rows do not overlap. What came late lies in chunks of one row, also
// between the rows of another one. So a chunk and those of one row behind it are a group,
// and groups are in order.
func (p *Place) packed(from, to int64, reverse bool, wanted Wanted) iter.Seq2[*series.Point, error] {
	return func(yield func(*series.Point, error) bool) {
		var held []series.Point // read and not yielded, in the order of the scan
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
			if k, _, failed = series.ParseKey(key); failed != nil || !reverse && !release(k) {
				return false
			}
			if k.Time < from && series.ChunkLen(value) == 1 {
				return true
			}
			var points []series.Point
			switch points, failed = series.ParseChunk(slices.Clone(value), k.Time, wanted); {
			case failed != nil:
				return false
			case reverse && len(points) == 1: // the chunk that it lies in comes later
				held = append(held, points[0])
			case reverse:
				if slices.Reverse(held); len(held) > 0 {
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
		if failed = cmp.Or(failed, scan); failed != nil && going {
			yield(nil, failed)
			return
		}
		release(all)
	}
}

// groupStart is the key of the chunk that may have rows at from: the last one of several
// rows before it, or else the start of its bucket. A merge leaves a chunk there.
func (p *Place) groupStart(bucket, from int64) (key []byte, err error) {
	key = p.key(bucket, 0)
	if from == bucket {
		return key, nil
	}
	scan := p.State.Scan(p.Shard, wire.ClassChunk, key, p.key(from, 0), true, func(k, value []byte) bool {
		if series.ChunkLen(value) == 1 {
			return true
		}
		key = slices.Clone(k)
		return false
	})
	return key, scan
}

// pointAt is the measurement with a key, nil for none.
func (p *Place) pointAt(at series.Key) (point *series.Point, err error) {
	key := p.key(at.Time, at.N)
	value, found, err := p.State.Get(p.Shard, wire.ClassMeasurement, key, nil)
	if err != nil {
		return nil, err
	}
	if found {
		point = &series.Point{Time: at.Time, N: at.N}
		return point, series.ParseRow(value, &point.Row)
	}
	scan := p.State.Scan(p.Shard, wire.ClassChunk, p.key(series.BucketOf(at.Time).Start(), 0), append(key, 0), true, func(key, value []byte) bool {
		var k series.Key
		var points []series.Point
		if k, _, err = series.ParseKey(key); err == nil {
			points, err = series.ParseChunkBetween(slices.Clone(value), k.Time, at.Time, at.Time+1, nil)
		}
		if i := slices.IndexFunc(points, func(p series.Point) bool { return p.N == at.N }); i >= 0 {
			point = &points[i]
		}
		return err == nil && point == nil && series.ChunkLen(value) == 1
	})
	return point, cmp.Or(err, scan)
}
