package history

import (
	"math"
	"slices"
	"time"

	"dormouse/codec/series"
)

// maxShownValues is the number of stored values that a Refusal holds at most.
const maxShownValues = 4

// seriesKey identifies a series regardless of its unit. For a measurement without a series, only kind is set, to its type.
type seriesKey struct{ fragment, name, kind string }

// comparison compares the stored and the imported values of one series at one time.
type comparison struct {
	time     int64
	stored   []series.Number
	units    []string // one for each stored value
	imported int      // the number of imported values
	differs  bool     // one of them is not equal to the stored value at the same position
	judged   int      // the number of imported values whose fate has been decided
}

// conflicts reports whether the stored values are not the beginning of the imported ones, if there are any.
func (c *comparison) conflicts() bool {
	return c.differs || c.imported > 0 && c.imported < len(c.stored)
}

// comparisonOf returns the comparison for one column of a shape at the time ms. Times must come in ascending order.
func (im *importer) comparisonOf(shape *series.Shape, column int, ms int64) *comparison {
	key := seriesKey{kind: shape.Type}
	if len(shape.Series) > 0 {
		key = seriesKey{fragment: shape.Series[column].Fragment, name: shape.Series[column].Name}
	}
	c := im.sequences[key]
	if c == nil {
		c = &comparison{time: ms}
		im.sequences[key] = c
	}
	if c.time != ms {
		*c = comparison{time: ms, stored: c.stored[:0], units: c.units[:0]}
	}
	return c
}

// cellOf returns the value and the unit in one column of a measurement, and zero values if it has no series.
func cellOf(shape *series.Shape, values []series.Number, column int) (series.Number, string) {
	if len(values) == 0 {
		return series.Number{}, ""
	}
	return values[column], shape.Series[column].Unit
}

// planStretch decides what to remove and what to write for the measurements from im.Done to end, and advances im.Done.
func (im *importer) planStretch(end int) {
	im.removed = im.removed[:0]
	im.writes = slices.Grow(im.writes[:0], end-im.Done)
	im.origins = slices.Grow(im.origins[:0], end-im.Done)
	stored := im.stored
	for im.Done < end {
		ms := im.all[im.Done].Time.UnixMilli()
		next := im.Done + 1
		for next < end && im.all[next].Time.UnixMilli() == ms {
			next++
		}
		count := 0
		for count < len(stored) && stored[count].Time == ms {
			count++
		}
		im.planInstant(ms, stored[:count], im.Done, next)
		stored = stored[count:]
		im.Done = next
	}
}

// planInstant plans the measurements im.all[from:to], which have the time ms, as do the stored ones.
func (im *importer) planInstant(ms int64, stored []storedPoint, from, to int) {
	before := im.Imported
	removed := len(im.removed)
	first := len(im.writes)
	free := 0 // the first unused sequence number
	if mark := &im.recorder.mark; ms == mark.Last && ms > 0 {
		free = int(mark.N) + 1
	}
	if len(stored) > 0 {
		free = max(free, int(stored[len(stored)-1].N)+1)
		im.compareInstant(ms, stored, from, to)
	}
	for i := 0; i < len(stored) && im.mode == Replace; i++ {
		im.planRemoval(&stored[i])
	}
	firstNew := len(im.writes)
	for i := from; i < to; i++ {
		if len(stored) == 0 {
			im.planWrite(&im.all[i], origin{index: i})
		} else {
			im.planMeasurement(i, ms)
		}
	}
	if free+len(im.writes)-firstNew <= math.MaxUint16+1 {
		for i := range im.origins[firstNew:] {
			im.origins[firstNew+i].n = uint16(free + i)
		}
		return
	}
	// The new measurements do not fit, so nothing changes at this time.
	for i := firstNew; i < len(im.writes); i++ {
		im.refuseWrite(i, ErrMany)
	}
	im.Replaced = before.Replaced
	im.removed = im.removed[:removed]
	im.writes = im.writes[:first]
	im.origins = im.origins[:first]
}

// compareInstant fills the comparisons of all series that have a stored or an imported value at the time ms.
func (im *importer) compareInstant(ms int64, stored []storedPoint, from, to int) {
	for i := range stored {
		p := &stored[i]
		for column := range max(1, len(p.Values)) {
			value, unit := cellOf(p.shape, p.Values, column)
			c := im.comparisonOf(p.shape, column, ms)
			c.stored = append(c.stored, value)
			c.units = append(c.units, unit)
		}
	}
	for i := from; i < to; i++ {
		m := &im.all[i]
		for column := range max(1, len(m.Values)) {
			value, unit := cellOf(&m.Shape, m.Values, column)
			c := im.comparisonOf(&m.Shape, column, ms)
			if c.imported < len(c.stored) {
				c.differs = c.differs || value != c.stored[c.imported] || !series.IsSameUnit(unit, c.units[c.imported])
			}
			c.imported++
		}
	}
}

// planRemoval plans to remove the values of a stored measurement that conflict with the imported ones. Its other values
// are written again under the same key.
func (im *importer) planRemoval(p *storedPoint) {
	var staying []int
	for column := range max(1, len(p.Values)) {
		if !im.comparisonOf(p.shape, column, p.Time).conflicts() {
			staying = append(staying, column)
		}
	}
	if len(staying) == max(1, len(p.Values)) {
		return
	}
	im.Replaced += max(1, len(p.Values)) - len(staying)
	im.removed = append(im.removed, *p)
	if len(staying) > 0 {
		m := Measurement{Shape: *p.shape, Time: time.UnixMilli(p.Time), Values: p.Values, Other: p.Other}
		if p.Device != 0 {
			m.Device = time.UnixMilli(p.Device)
		}
		im.planWrite(&m, origin{index: -1, columns: staying, n: p.N})
	}
}

// planMeasurement decides the fate of each value of im.all[index], at a time that has stored measurements.
func (im *importer) planMeasurement(index int, ms int64) {
	m := &im.all[index]
	var columns []int
	for column := range max(1, len(m.Values)) {
		c := im.comparisonOf(&m.Shape, column, ms)
		position := c.judged
		c.judged++
		switch {
		case im.mode == Fill && len(c.stored) > 0, !c.conflicts() && position < len(c.stored):
			im.Present++
		case c.conflicts() && im.mode == Add:
			shown := slices.Clone(c.stored[:min(len(c.stored), maxShownValues)])
			im.Refusals = append(im.Refusals, Refusal{index, column, ErrDiffers, shown})
		default:
			columns = append(columns, column)
		}
	}
	if len(columns) > 0 {
		im.planWrite(m, origin{index: index, columns: columns})
	}
}

// planWrite plans to write the columns of m that from selects.
func (im *importer) planWrite(m *Measurement, from origin) {
	im.writes = append(im.writes, *m)
	im.origins = append(im.origins, from)
	if from.columns == nil || len(from.columns) >= len(m.Values) {
		return
	}
	part := &im.writes[len(im.writes)-1]
	part.Shape.Series = nil
	part.Values = nil
	for _, column := range from.columns {
		part.Shape.Series = append(part.Shape.Series, m.Shape.Series[column])
		part.Values = append(part.Values, m.Values[column])
	}
}
