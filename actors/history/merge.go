package history

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// minMerge is the smallest number of new measurements for which it is worthwhile to rewrite a chunk (a
	// record that holds many measurements). If there are fewer, each is written as a chunk of its own.
	minMerge = 32
	// mergeBudget limits how many stored values one merge of measurements may rewrite. A chunk that holds
	// only one measurement is charged as singleCost values, because its record must also be deleted.
	mergeBudget, singleCost = 1 << 16, 16
)

// merger inserts measurements into a device's chunks, the compacted records that hold many measurements each.
//
// Chunks with several measurements never overlap in time, and single-measurement chunks are kept few. The cost is
// linear in the number of inserted measurements, plus rewriting up to about mergeBudget stored values.
type merger struct {
	recorder *Recorder
	batch    *wire.Batch
	spent    int
	// isThorough makes the merger ignore minMerge and mergeBudget, and merge all measurements regardless of the cost.
	// Background compaction sets it.
	isThorough bool
}

// stretch holds the adjacent chunks (compacted measurement records) with which a new measurement may be merged. It
// consists of at most one large chunk, followed by single-measurement chunks.
type stretch struct {
	head    *storedChunk  // the multi-row chunk, or nil
	singles []storedChunk // the single-row chunks nearest to the point
	partial bool          // further single-row chunks lie between head and singles
	end     series.Key    // key of the first chunk after the stretch, or the end of the bucket
}

type storedChunk struct {
	key   series.Key
	value []byte
}

// countBefore returns the number of points whose time and sequence number are before k. points must be
// sorted.
func countBefore(points []series.Point, k series.Key) int {
	n, _ := slices.BinarySearchFunc(points, k, func(p series.Point, k series.Key) int {
		return series.Key{Time: p.Time, N: p.N}.Compare(k)
	})
	return n
}

// insert stores measurements in compacted form, merging them into existing records where that is worthwhile. The
// measurements must be sorted and lie in one time bucket. No compacted record may contain their keys yet.
func (m *merger) insert(points []series.Point) error {
	p := m.recorder.view()
	for len(points) > 0 {
		if m.spent >= mergeBudget && !m.isThorough {
			m.putSingles(points)
			return nil
		}
		s, err := p.stretchAt(&points[0])
		if err != nil {
			return fmt.Errorf("cannot read the compacted measurements of device %s: %w", p.Device, err)
		}
		n := countBefore(points, s.end)
		if n+len(s.singles) < minMerge && !m.isThorough {
			m.putSingles(points[:n])
		} else if err := m.rewrite(p, &s, points[:n]); err != nil {
			return fmt.Errorf("cannot merge the measurements of device %s: %w", p.Device, err)
		}
		points = points[n:]
	}
	return nil
}

// stretchAt returns the device's compacted records that surround the given measurement in time, within the same time
// bucket.
func (p *Place) stretchAt(point *series.Point) (s stretch, err error) {
	bucket := series.BucketOf(point.Time)
	behind := append(p.key(point.Time, point.N), 0)
	s.end = series.Key{Time: bucket.End()}
	visit := func(from, to []byte, reverse bool, f func(k series.Key, value []byte, single bool) bool) {
		scan := p.State.Scan(p.Shard, wire.ClassChunk, from, to, reverse, func(key, value []byte) bool {
			var k series.Key
			k, _, err = series.ParseKey(key)
			return err == nil && f(k, value, series.ChunkLen(value) == 1)
		})
		err = cmp.Or(err, scan)
	}
	visit(p.key(bucket.Start(), 0), behind, true, func(k series.Key, value []byte, single bool) bool {
		switch {
		case !single:
			s.head = &storedChunk{k, bytes.Clone(value)}
		case len(s.singles) < series.MaxChunk:
			s.singles = append(s.singles, storedChunk{k, bytes.Clone(value)})
		default:
			s.partial = true
		}
		return single
	})
	slices.Reverse(s.singles)
	if err != nil {
		return s, err
	}
	visit(behind, p.end(bucket.End()), false, func(k series.Key, value []byte, single bool) bool {
		if !single || len(s.singles) == 2*series.MaxChunk {
			s.end = k
			return false
		}
		s.singles = append(s.singles, storedChunk{k, bytes.Clone(value)})
		return true
	})
	return s, err
}

// rewrite merges the given measurements into the compacted records in s and writes the result. If background compaction
// is still working on that time bucket, it stores the measurements separately instead.
func (m *merger) rewrite(p *Place, s *stretch, points []series.Point) error {
	if packing, err := m.isPacking(p, series.BucketOf(points[0].Time)); packing || err != nil {
		m.putSingles(points)
		return err
	}
	all := append(make([]series.Point, 0, len(points)+len(s.singles)), points...)
	for _, c := range s.singles {
		one, err := series.ParseChunk(c.value, c.key.Time, nil)
		if err != nil {
			return err
		}
		all = append(all, one...)
		m.recorder.pending.delete(m.batch, wire.ClassChunk, p.key(c.key.Time, c.key.N))
		m.spent += max(singleCost, len(one[0].Values))
	}
	if len(s.singles) > 0 {
		slices.SortFunc(all, func(a, b series.Point) int { return compare(&a, &b) })
	}
	if s.head != nil {
		head, err := series.ParseChunk(s.head.value, s.head.key.Time, nil)
		if err != nil {
			return err
		}
		overlaps := compare(&all[0], &head[len(head)-1]) <= 0
		isFew := m.isThorough || len(points) < minMerge // a daily upload must not rewrite the previous days
		if overlaps || isFew && !s.partial && len(head)+len(all) <= series.MaxChunk {
			all = mergeSorted(head, all) // the first new chunk overwrites head
		}
		for i := range head {
			m.spent += max(1, len(head[i].Values))
		}
	}
	m.putChunks(all)
	return nil
}

// isPacking reports whether background compaction still has work to do for the device in time bucket b. If so, the
// bucket's compacted records must not be replaced, because compaction cannot see uncommitted changes.
func (m *merger) isPacking(p *Place, b series.Bucket) (packing bool, err error) {
	if b >= m.recorder.packer.closed {
		return false, nil
	}
	from, to := p.bucketRange(b)
	row, err := firstKey(p.State, p.Shard, wire.ClassMeasurement, from, to)
	return row != nil, err
}

func mergeSorted(a, b []series.Point) []series.Point {
	all := make([]series.Point, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if compare(&a[0], &b[0]) <= 0 {
			all = append(all, a[0])
			a = a[1:]
		} else {
			all = append(all, b[0])
			b = b[1:]
		}
	}
	return append(append(all, a...), b...)
}

// putChunks splits sorted measurements into groups of about equal length, and writes each group as one compacted
// record.
func (m *merger) putChunks(points []series.Point) {
	// A row that has already been packed occurs twice.
	points = slices.CompactFunc(points, func(a, b series.Point) bool { return compare(&a, &b) == 0 })
	count := (len(points) + series.MaxChunk - 1) / series.MaxChunk
	length := (len(points) + count - 1) / count
	for len(points) > 0 {
		n := 1
		values := len(points[0].Values)
		for ; n < min(length, len(points)) && values+len(points[n].Values) <= series.MaxChunkValues; n++ {
			values += len(points[n].Values)
		}
		m.putChunk(points[:n])
		points = points[n:]
	}
}

func (m *merger) putSingles(points []series.Point) {
	for i := range points {
		m.putChunk(points[i : i+1])
	}
}

func (m *merger) putChunk(points []series.Point) {
	r := m.recorder
	r.scratch = series.AppendChunk(r.scratch[:0], points)
	r.pending.put(m.batch, wire.ClassChunk, r.place.key(points[0].Time, points[0].N), r.scratch)
}
