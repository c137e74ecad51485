package history

import (
	"errors"
	"slices"
	"sync"

	"dormouse/actors/changelog"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ImportMode says what [Recorder.Import] does at a time at which a series has values already. The values of one series
// and time form a sequence, regardless of the types of their measurements. The modes are sent between nodes as numbers.
type ImportMode uint8

const (
	// Add appends the rest of a sequence if the stored values are its beginning. It refuses any other sequence with ErrDiffers.
	Add ImportMode = iota
	// Replace is like Add, but stores a sequence that differs in place of the stored one.
	Replace
	// Fill stores a sequence only if the series has no value at that time.
	Fill
)

// ErrDiffers is the cause for which the mode Add refuses a value.
var ErrDiffers = errors.New("the series has other values at this time")

// ImportCounts says what has become of imported values. A measurement without a series counts as one value.
type ImportCounts struct {
	Added    int `json:"added"`    // values that were stored, including those that replace others
	Present  int `json:"present"`  // values that were left out because they, or with Fill any others, are stored already
	Replaced int `json:"replaced"` // stored values that were removed
}

// Include adds other counts to c.
func (c *ImportCounts) Include(other ImportCounts) {
	c.Added += other.Added
	c.Present += other.Present
	c.Replaced += other.Replaced
}

// Refusal identifies an imported value that was not stored.
type Refusal struct {
	Index  int // of the measurement
	Column int // the index of the series in the measurement's shape
	Cause  error
	// Stored has the first few stored values of the series at that time, if the cause is ErrDiffers.
	Stored []series.Number
}

// SeriesTime identifies the values that one series of a device has at one time, in Unix milliseconds.
type SeriesTime struct {
	Fragment, Name string
	Time           int64
}

// Imported is the result of [Recorder.Import].
type Imported struct {
	ImportCounts
	Done     int // the number of leading measurements that were handled
	Refusals []Refusal
	Written  []SeriesTime // in the mode Replace, the sequences that have got a value, oldest first
}

// stretchCost is the cost of finding a position among the stored measurements, expressed as a number of values read.
const stretchCost = 64

// Import writes history that another system or a backup supplies to b. The measurements must be sorted by time, must lie
// in the years that can be stored, and must include all that have the time of the last one. It is safe to repeat.
//
// One call reads a limited amount of stored data, so the caller must continue behind Imported.Done. The mode Replace
// needs the same exclusive access as [Recorder.Remove]. After an error, b must not be committed.
func (r *Recorder) Import(all []Measurement, mode ImportMode, b *wire.Batch) (Imported, error) {
	shapes, err := r.view().ShapeTable()
	if err != nil {
		return Imported{}, err
	}
	im := importer{recorder: r, batch: b, mode: mode, all: all, shapes: shapes, sequences: map[seriesKey]*comparison{}}
	im.stretchPlan = stretchPlans.Get().(*stretchPlan)
	defer stretchPlans.Put(im.stretchPlan)
	for im.Done < len(all) && im.read < maxRead {
		end, err := im.readStretch()
		if err != nil {
			return Imported{}, err
		}
		im.planStretch(end)
		if err := im.writeStretch(); err != nil {
			return Imported{}, err
		}
	}
	return im.Imported, nil
}

// importer holds the state of one call of Import. It works in stretches. A stretch is a run of measurements for which one
// scan within a time bucket finds the stored measurements with the same times.
type importer struct {
	Imported
	recorder  *Recorder
	batch     *wire.Batch
	mode      ImportMode
	all       []Measurement
	shapes    *ShapeTable
	sequences map[seriesKey]*comparison
	read      int // the number of stored values that have been read
	*stretchPlan
}

// stretchPlan describes the current stretch of an importer. Its memory is reused.
type stretchPlan struct {
	stored   []storedPoint // the stored measurements at the times of the stretch
	values   []series.Number
	removed  []storedPoint // those that lose a value
	writes   []Measurement
	origins  []origin // one for each of writes
	prepared []entry
	points   []series.Point
}

var stretchPlans = sync.Pool{New: func() any { return new(stretchPlan) }}

type storedPoint struct {
	series.Point
	shape *series.Shape
}

// origin says where a measurement that will be written comes from, and which sequence number it gets.
type origin struct {
	index   int   // in importer.all, or -1 for the rest of a stored measurement that loses some of its values
	columns []int // the columns that are written, or nil for all
	n       uint16
}

// readStretch reads the stored measurements for the stretch that begins at im.Done, and returns the end of the stretch.
func (im *importer) readStretch() (end int, err error) {
	im.stored = im.stored[:0]
	im.values = im.values[:0]
	from := im.all[im.Done].Time.UnixMilli()
	if from < 0 || from > series.MaxTime {
		return 0, ErrTime
	}
	bucketEnd := series.BucketOf(from).End()
	end = im.Done
	for end < len(im.all) && im.all[end].Time.UnixMilli() < bucketEnd {
		end++
	}
	if im.recorder.isNewest(from) {
		return end, nil
	}
	im.read += stretchCost
	next := im.Done // the first measurement that is not older than the stored one
	skipped := 0
	for p, err := range im.recorder.view().Points(from, im.all[end-1].Time.UnixMilli()+1, false, nil) {
		if err != nil {
			return 0, err
		}
		for ; im.all[next].Time.UnixMilli() < p.Time; next++ {
			skipped = 0
		}
		im.read += max(1, len(p.Values))
		if im.all[next].Time.UnixMilli() == p.Time {
			if err := im.keep(p); err != nil {
				return 0, err
			}
			continue
		}
		skipped++
		if skipped > maxSkipped || im.read >= maxRead {
			im.read += series.MaxChunk // the next stretch decodes a chunk again
			return next, nil
		}
	}
	return end, nil
}

// keep adds a copy of a stored measurement to the stretch.
func (im *importer) keep(p *series.Point) error {
	shape, err := im.shapes.Of(&p.Row)
	if err != nil {
		return err
	}
	if shape == nil || len(shape.Series) != len(p.Values) {
		return series.ErrRecord
	}
	start := len(im.values)
	im.values = append(im.values, p.Values...)
	row := series.Row{Device: p.Device, Values: im.values[start:], Other: slices.Clone(p.Other)}
	im.stored = append(im.stored, storedPoint{series.Point{Time: p.Time, N: p.N, Row: row}, shape})
	return nil
}

// writeStretch carries out the plan for the stretch.
func (im *importer) writeStretch() (err error) {
	r := im.recorder
	if err := im.removePlanned(); err != nil {
		return err
	}
	im.prepared, err = r.prepare(im.prepared[:0], im.writes, im.batch, func(i int, o Outcome) { im.refuseWrite(i, o.Refused) })
	if err != nil || len(im.prepared) == 0 {
		return err
	}
	im.points = im.points[:0]
	for i := range im.prepared {
		e := &im.prepared[i]
		e.N = im.origins[e.index].n
		if im.origins[e.index].index >= 0 {
			im.Added += max(1, len(e.Values))
			im.noteWritten(&im.writes[e.index])
		}
		r.mark.Device = max(r.mark.Device, e.Device)
		r.log.LogMeasurement(im.batch, &im.writes[e.index].Shape, &e.Point)
		im.points = append(im.points, e.Point)
	}
	// Even a few measurements are stored in chunks, because history with one reading a day would otherwise take a record
	// for each reading.
	chunks := merger{recorder: r, batch: im.batch, isThorough: true}
	if r.isNewest(im.points[0].Time) {
		chunks.putChunks(im.points)
	} else if err := chunks.insert(im.points); err != nil {
		return err
	}
	last := &im.points[len(im.points)-1]
	r.advance(last)
	if r.mark.OwnFrom != 0 {
		r.mark.OwnFrom = max(r.mark.OwnFrom, last.Time+1)
	}
	return nil
}

func (im *importer) noteWritten(m *Measurement) {
	if im.mode != Replace {
		return
	}
	for _, s := range m.Shape.Series {
		im.Written = append(im.Written, SeriesTime{s.Fragment, s.Name, m.Time.UnixMilli()})
	}
}

// refuseWrite reports the imported values of im.writes[i] as refused.
func (im *importer) refuseWrite(i int, cause error) {
	from := im.origins[i]
	if from.index < 0 {
		return
	}
	for column := range max(1, len(im.writes[i].Values)) {
		if from.columns != nil {
			column = from.columns[column]
		}
		im.Refusals = append(im.Refusals, Refusal{Index: from.index, Column: column, Cause: cause})
	}
}

// removePlanned deletes the stored measurements that lose a value. Their other values are among im.writes.
func (im *importer) removePlanned() (err error) {
	if len(im.removed) == 0 {
		return nil
	}
	r := im.recorder
	isRemoved := func(p *series.Point, _ *series.Shape) bool {
		_, found := slices.BinarySearchFunc(im.removed, p, func(s storedPoint, p *series.Point) int { return compare(&s.Point, p) })
		return found
	}
	from := im.removed[0].Time
	to := im.removed[len(im.removed)-1].Time + 1
	for {
		from, err = r.RemoveWithin(from, to, isRemoved, im.batch)
		if err != nil {
			return err
		}
		if from == 0 {
			break
		}
	}
	for i := range im.removed {
		p := &im.removed[i]
		if r.log.Wants(changelog.Measurements) {
			id := series.Key{Device: r.place.Device, Time: p.Time, N: p.N}.ID()
			r.log.LogDeletion(im.batch, changelog.Measurements, changelog.Deletion{ID: id, Type: p.shape.Type})
		}
	}
	return nil
}
