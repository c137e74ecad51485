package history

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sync"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Outcome is the result of recording one measurement.
type Outcome struct {
	Key      series.Key
	Repeated bool  // the measurement is a duplicate of the one stored under Key
	Refused  error // ErrTime, ErrMany or ErrErased if the measurement could not be stored
}

// entry holds a measurement and its bookkeeping while MeasureAll processes it.
type entry struct {
	series.Point
	index   int // index in the measurements passed to MeasureAll
	stamped bool
	telling bool   // has a device timestamp that can identify it as a duplicate
	stored  bool   // will be stored, because it is neither a duplicate nor rejected
	content uint64 // content hash for finding duplicates; see Message
	free    int    // in the first entry of each time: the first unused sequence number
}

// workspace holds reusable buffers with which MeasureAll processes up to 128 measurements without allocating new ones.
type workspace struct {
	entries [128]entry
	points  [128]series.Point
}

var workspaces = sync.Pool{New: func() any { return new(workspace) }}

// Measure writes a measurement to b and returns its key. If the measurement is a duplicate, repeated is
// true, nothing is written, and the key is that of the stored measurement. After an error, b must not
// be committed.
func (r *Recorder) Measure(m *Measurement, b *wire.Batch) (k series.Key, repeated bool, err error) {
	var o Outcome
	err = r.MeasureAll(&Message{}, []Measurement{*m}, b, func(_ int, outcome Outcome) { o = outcome })
	return o.Key, o.Repeated, cmp.Or(err, o.Refused)
}

// MeasureEvery writes measurements that an external system supplied to b, and returns their keys. It returns an error
// if any measurement is rejected, and the caller must then discard b. The exception is ErrErased, which
// means that all other measurements were written.
func (r *Recorder) MeasureEvery(all []Measurement, b *wire.Batch) ([]series.Key, error) {
	keys := make([]series.Key, len(all))
	var refused error
	err := r.MeasureAll(&Message{}, all, b, func(i int, o Outcome) {
		keys[i] = o.Key
		if o.Refused != nil && (refused == nil || errors.Is(refused, ErrErased)) {
			refused = o.Refused
		}
	})
	// These measurements are not from the device's own messages, so move Mark.OwnFrom past them.
	for _, k := range keys {
		if r.mark.OwnFrom != 0 {
			r.mark.OwnFrom = max(r.mark.OwnFrom, k.Time+1)
		}
	}
	return keys, cmp.Or(err, refused)
}

// MeasureAll writes the measurements of one device message to b, skipping duplicates. The measurements may be in any
// order. The callback receives the index and outcome of each. After an error, b must not be committed.
func (r *Recorder) MeasureAll(m *Message, all []Measurement, b *wire.Batch, done func(int, Outcome)) error {
	m.begin(&r.mark)
	if len(all) == 1 && m.Values == 0 {
		var one [1]entry
		entries, err := r.prepare(one[:0], all, b, done)
		if err != nil || len(entries) == 0 {
			return err
		}
		if e := &entries[0]; r.isNewest(e.Time) && m.canSkipDuplicateSearch(e) { // fast path for the common case
			r.noteDeviceTime(m, e)
			done(0, Outcome{Key: series.Key{Device: r.place.Device, Time: e.Time}})
			r.putRows([]series.Point{e.Point}, b)
			r.log.LogMeasurement(b, &all[0].Shape, &e.Point)
			return nil
		}
	}
	space := workspaces.Get().(*workspace)
	defer workspaces.Put(space)
	sorted, err := r.prepare(space.entries[:0], all, b, done)
	if err != nil || len(sorted) == 0 {
		return err
	}
	// Sort the measurements, so that they can be merged with the stored data in one pass.
	isSorted := true
	for i := range sorted {
		m.measured += len(sorted[i].Values)
		isSorted = isSorted && (i == 0 || sorted[i-1].Time <= sorted[i].Time)
	}
	if !isSorted {
		slices.SortFunc(sorted, func(a, b entry) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.index, b.index)) })
	}
	if err := r.lookUp(m, sorted); err != nil {
		return err
	}
	points, err := r.assignKeys(m, sorted, space.points[:0], done)
	if err != nil {
		return err
	}
	for i := range sorted {
		if e := &sorted[i]; e.stored {
			r.log.LogMeasurement(b, &all[e.index].Shape, &e.Point)
		}
	}
	return r.write(points, b)
}

// prepare converts measurements to their storage form, appends them to entries and returns the extended slice. A
// measurement whose time is out of range or erased is skipped, and reported to the callback.
func (r *Recorder) prepare(entries []entry, all []Measurement, b *wire.Batch, done func(int, Outcome)) ([]entry, error) {
	entries = slices.Grow(entries, len(all))
	var shape *series.Shape // of the previous entry
	var number uint32
	discarded := 0
	for i := range all {
		m := &all[i]
		ms := m.Time.UnixMilli()
		if ms < 0 || ms > series.MaxTime {
			done(i, Outcome{Refused: ErrTime})
			continue
		}
		isErased, err := r.IsErased(ms)
		if err != nil {
			return nil, err
		}
		if isErased {
			discarded += max(1, len(m.Values))
			done(i, Outcome{Refused: ErrErased})
			continue
		}
		if shape == nil || !shape.Equal(&m.Shape) {
			if number, err = r.shapeNumber(&m.Shape, b); err != nil {
				return nil, err
			}
			shape = &m.Shape
		}
		row := series.Row{Shape: number, Values: m.Values, Other: m.Other}
		if number == 0 {
			row.Inline = m.Shape.Append(nil)
		}
		if !m.Device.IsZero() {
			row.Device = m.Device.UnixMilli()
		}
		entries = append(entries, entry{Point: series.Point{Time: ms, Row: row}, index: i, stamped: m.Stamped, telling: !m.Unproven && (m.Stamped || row.Device != 0)})
	}
	return entries, r.CountDiscarded(discarded, b)
}

// canSkipDuplicateSearch reports whether there is no need to search for a copy of measurement e that was stored under
// the server's time. For example, no copy can exist if e is newer than every device timestamp stored before this
// message.
func (m *Message) canSkipDuplicateSearch(e *entry) bool {
	return !e.telling || e.Device == 0 && !m.Mixed || cmp.Or(e.Device, e.Time) > m.newest
}

// isNewest reports whether Unix millisecond ms is known to be later than all of the device's measurements. It does not
// read the store, so false may also mean unknown.
func (r *Recorder) isNewest(ms int64) bool {
	// A time bucket that has been closed for compaction may hold measurements that the Mark does not reflect.
	return ms > r.mark.Last && series.BucketOf(ms) >= r.packer.closed
}

// lookup identifies a timestamp at which the stored measurements must be read.
type lookup struct {
	first   *entry // the first entry with this timestamp
	compare bool   // the message may contain duplicates of the stored measurements
}

// lookUp reads the measurements that are already stored at the times of the given entries, and adds them to m
// so that duplicates can be detected. It also determines the first unused sequence number at each of those
// times.
func (r *Recorder) lookUp(m *Message, sorted []entry) error {
	var times []lookup
	for i := 0; i < len(sorted); {
		first := &sorted[i]
		stamped := false
		for ; i < len(sorted) && sorted[i].Time == first.Time; i++ {
			stamped = stamped || sorted[i].stamped && sorted[i].telling
		}
		compare := stamped && m.needsLoading(wire.ClassMeasurement, first.Time)
		last := first.Time == r.mark.Last && r.mark.Last > 0
		if last {
			first.free = int(r.mark.N) + 1
		}
		if !r.isNewest(first.Time) && (compare || !last || series.BucketOf(first.Time) < r.packer.closed) {
			times = append(times, lookup{first, compare})
		}
	}
	for len(times) > 0 {
		n, err := r.scanLookups(m, times)
		if err != nil {
			return err
		}
		times = times[n:]
	}
	return nil
}

// maxSkipped is the number of irrelevant stored points up to which scanning past them is cheaper than a
// seek.
const maxSkipped = 256

// scanLookups reads the stored measurements at as many of the given times as one scan can cover cheaply. It returns how
// many leading times it covered, which is at least one.
func (r *Recorder) scanLookups(m *Message, times []lookup) (done int, err error) {
	// The scan stops at the end of the time bucket, or when the next time is far ahead.
	from := times[0].first.Time
	inBucket, _ := slices.BinarySearchFunc(times, series.BucketOf(from).End(), func(l lookup, end int64) int { return cmp.Compare(l.first.Time, end) })
	skipped := 0
	crowded := false
	for point, err := range r.view().Points(from, times[inBucket-1].first.Time+1, false, nil) {
		if err != nil {
			return 0, err
		}
		for ; times[done].first.Time < point.Time; done++ {
			skipped = 0
		}
		l := &times[done]
		if l.first.Time == point.Time {
			l.first.free = max(l.first.free, int(point.N)+1)
			if l.compare {
				if point.Device == 0 {
					m.addStored(r.rowContent(point), positionOf(point.Time, point.N))
				}
				continue
			}
		}
		skipped++
		if skipped > maxSkipped {
			crowded = l.first.Time == point.Time
			if !crowded {
				return done, nil
			}
			break
		}
	}
	if !crowded {
		return inBucket, nil
	}
	first := times[done].first // only the last point at this time matters
	for point, err := range r.view().Points(first.Time, first.Time+1, true, nil) {
		if err != nil {
			return 0, err
		}
		first.free = max(first.free, int(point.N)+1)
		break
	}
	return done + 1, nil
}

// assignKeys gives each new measurement a sequence number within its millisecond. It returns the points slice extended
// by those measurements, without duplicates. The callback receives the outcome of every measurement.
func (r *Recorder) assignKeys(m *Message, sorted []entry, points []series.Point, done func(int, Outcome)) ([]series.Point, error) {
	points = slices.Grow(points, len(sorted))
	free := 0
	for i := range sorted {
		e := &sorted[i]
		if i == 0 || e.Time != sorted[i-1].Time {
			free = e.free
		}
		at, repeated, err := r.matchRow(m, e)
		switch {
		case err != nil:
			return nil, err
		case repeated:
			done(e.index, Outcome{Key: at.key(&r.place), Repeated: true})
			continue
		case free > math.MaxUint16:
			done(e.index, Outcome{Refused: ErrMany})
			continue
		}
		e.N = uint16(free)
		at = positionOf(e.Time, uint16(free))
		free++
		e.stored = true
		r.noteDeviceTime(m, e)
		points = append(points, e.Point)
		done(e.index, Outcome{Key: at.key(&r.place)})
	}
	return points, nil
}

// matchRow reports whether e duplicates a stored measurement, and returns that measurement's position.
// An entry without a device timestamp is never a duplicate.
func (r *Recorder) matchRow(m *Message, e *entry) (at position, repeated bool, err error) {
	if !e.telling {
		return 0, false, nil
	}
	e.content = r.rowContent(&e.Point)
	if e.Device != 0 || m.Mixed {
		return r.matchByDeviceTime(m, e)
	}
	at, repeated = m.match(e.content)
	return at, repeated, nil
}

// maxRows is the maximum number of measurements per time bucket that one call stores as individual records
// (rows). Larger sets are written directly as chunks, which hold many measurements each.
const maxRows = 256

// minRun is how many measurements of the same type and series it takes, on average, for one compacted record to be
// smaller than individual records.
const minRun = 16

// fillsChunk reports whether there are enough measurements to store them in compacted form right away, instead of one
// by one. The measurements must lie in one time bucket.
func fillsChunk(points []series.Point) bool {
	if len(points) < minMerge || len(points) > maxRows {
		return len(points) > maxRows
	}
	// A medium-sized set qualifies if it averages at least minRun measurements per shape.
	shapes := make([]uint32, 0, maxRows/minRun+1)
	for i := 0; i < len(points) && len(shapes)*minRun <= len(points); i++ {
		if !slices.Contains(shapes, points[i].Shape) {
			shapes = append(shapes, points[i].Shape)
		}
	}
	return len(shapes)*minRun <= len(points)
}

// takesRows reports whether the device's measurements in time bucket b may still be stored uncompacted. This ends when
// the bucket is closed for compaction or the device has measurements in a later bucket.
func (r *Recorder) takesRows(b series.Bucket) bool {
	return b >= r.packer.closed && b >= series.BucketOf(r.mark.Last)
}

// write adds the given measurements, which must be sorted, to batch b. Small sets of recent measurements are stored
// individually. Large or old sets are stored in compacted form.
func (r *Recorder) write(points []series.Point, b *wire.Batch) error {
	merger := merger{recorder: r, batch: b}
	for len(points) > 0 {
		bucket := series.BucketOf(points[0].Time)
		n := countBefore(points, series.Key{Time: bucket.End()})
		if !fillsChunk(points[:n]) && r.takesRows(bucket) {
			r.putRows(points[:n], b)
		} else if r.isNewest(points[0].Time) { // there is nothing to merge with
			merger.putChunks(points[:n])
		} else if err := merger.insert(points[:n]); err != nil {
			return err
		}
		r.advance(&points[n-1])
		points = points[n:]
	}
	return nil
}

// advance records p as the device's newest measurement in its history summary ([Mark]), unless the summary
// already has a newer measurement.
func (r *Recorder) advance(p *series.Point) {
	if p.Time < r.mark.Last || p.Time == r.mark.Last && p.N < r.mark.N {
		return
	}
	if series.BucketOf(p.Time) != series.BucketOf(r.mark.Last) {
		// Earlier rows are packed when their bucket is closed.
		r.mark.Rows = 0
		r.mark.Late = false
	}
	r.mark.Last = p.Time
	r.mark.N = p.N
}
