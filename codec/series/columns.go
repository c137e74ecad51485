package series

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/wire"
)

// columns is the state for decoding a chunk, a block of measurements that is stored column by column. It
// decodes a contiguous range of the chunk's rows into the field points.
type columns struct {
	count   int // the total number of rows in the chunk
	skipped int // the number of rows before points
	points  []Point
	kinds   []kind
	values  int
}

// kind describes the measurements in a chunk that have the same shape: the same measurement type and list of
// series.
type kind struct {
	shape  uint32
	inline []byte
	values int
	rows   []int // the indexes in points of the rows with this shape
	before int   // the number of such rows before points
	after  int   // the number of such rows after points
}

// point returns the Point for the chunk's row with the given index, or nil if that row is outside the
// decoded range.
func (c *columns) point(row int) *Point {
	row -= c.skipped
	if row < 0 || row >= len(c.points) {
		return nil
	}
	return &c.points[row]
}

// cutDelta decodes a zigzag varint from the start of b and returns the remaining bytes. rest is nil if
// b does not start with a valid varint.
func cutDelta(b []byte) (delta int64, rest []byte) {
	u, n := binary.Uvarint(b)
	if n <= 0 {
		return 0, nil
	}
	return unzigzag(u), b[n:]
}

// shortDelta decodes a zigzag varint of one or two bytes, and returns its value and length. It avoids
// branches, because noisy data mixes both lengths unpredictably.
func shortDelta(first, second byte) (delta int64, length int) {
	long := first >> 7
	return unzigzag(uint64(first&0x7f) | uint64(second&-long)<<7), 1 + int(long)
}

// readTimes decodes the times column b, starting from the first row's time, and creates a Point for
// each row in the range [from, to). It returns false if the column is malformed.
func (c *columns) readTimes(b []byte, time, from, to int64) bool {
	row := 0
	at := 0
	delta := int64(0)
	for ; time < to; time += delta {
		if time < from && len(c.points) == 0 {
			c.skipped++
		} else {
			if c.points == nil && to > MaxTime {
				c.points = make([]Point, 0, c.count-row)
			}
			c.points = append(c.points, Point{Time: time})
		}
		row++
		if row == c.count {
			return at == len(b)
		}
		if at+1 < len(b) && b[at]&b[at+1] < 0x80 {
			change, length := shortDelta(b[at], b[at+1])
			delta += change
			at += length
			continue
		}
		change, rest := cutDelta(b[at:])
		if rest == nil {
			return false
		}
		delta += change
		at = len(b) - len(rest)
	}
	return true
}

// readNs decodes a chunk's column of N values, which order the rows that have the same timestamp, into
// c.points. It returns false if the column is malformed.
func (c *columns) readNs(b []byte) bool {
	if len(b) == 0 {
		return true
	}
	f := wire.NewFields(b)
	for row := range c.count {
		p := c.point(row)
		n := f.Uvarint()
		if p != nil {
			p.N = uint16(n)
		}
	}
	return f.Err() == nil
}

// readOthers decodes the column of additional JSON fields into the points. It returns false if the
// column is malformed.
func (c *columns) readOthers(b []byte) bool {
	f := wire.NewFields(b)
	for f.Len() > 0 {
		row := f.Uvarint()
		other := f.Bytes()
		if f.CutOff() || row >= uint64(c.count) {
			return false
		}
		if p := c.point(int(row)); p != nil {
			p.Other = other
		}
	}
	return true
}

// readDevice decodes the device time column into the points. It returns false if the column is
// malformed.
func (c *columns) readDevice(b []byte) bool {
	f := wire.NewFields(b)
	for row, ahead := uint64(0), int64(0); f.Len() > 0; row++ {
		skip := f.Uvarint()
		ahead += f.Varint()
		if f.CutOff() || skip >= uint64(c.count)-row {
			return false
		}
		row += skip
		if p := c.point(int(row)); p != nil {
			p.Device = p.Time + ahead
		}
		if row+1 == uint64(c.count) {
			return f.Len() == 0
		}
	}
	return !f.CutOff()
}

// readKinds decodes the column that records the shape (measurement type and list of series) of each row, and
// sets the shapes in c.points. It returns false if the column is malformed.
func (c *columns) readKinds(b []byte) bool {
	f := wire.NewFields(b)
	n := f.Uvarint()
	if n == 0 || n > uint64(c.count) {
		return false
	}
	c.kinds = make([]kind, n)
	for i := range c.kinds {
		shape := f.Uvarint()
		if shape > maxShape {
			return false
		}
		c.kinds[i].shape = uint32(shape)
		if shape == 0 {
			c.kinds[i].inline = f.Bytes()
		}
		values := f.Uvarint()
		if f.CutOff() || values > MaxSeries {
			return false
		}
		c.kinds[i].values = int(values)
	}
	if n == 1 {
		return c.assignShape(0, 0, c.count) && f.Err() == nil
	}
	at := 0
	for at < c.count {
		k := f.Uvarint()
		run := f.Uvarint()
		if f.CutOff() || k >= n || run == 0 || run > uint64(c.count-at) || !c.assignShape(int(k), at, int(run)) {
			return false
		}
		at += int(run)
	}
	return f.Err() == nil
}

// assignShape assigns shape number k (a measurement type and list of series) to consecutive rows of the chunk, and
// allocates their values. The argument at is the index of the first row, and the argument run is the number
// of rows. It returns false if the chunk would exceed MaxChunkValues.
func (c *columns) assignShape(k, at, run int) bool {
	kind := &c.kinds[k]
	c.values += run * kind.values
	if c.values > MaxChunkValues {
		return false
	}
	before := min(max(c.skipped-at, 0), run)
	after := min(max(at+run-c.skipped-len(c.points), 0), run)
	kind.before += before
	kind.after += after
	at = at + before - c.skipped
	run = run - before - after
	values := make([]Number, run*kind.values)
	kind.rows = slices.Grow(kind.rows, run)
	for i := at; i < at+run; i++ {
		kind.rows = append(kind.rows, i)
		r := &c.points[i].Row
		r.Shape = kind.shape
		r.Inline = kind.inline
		r.Values = values[:kind.values:kind.values]
		values = values[kind.values:]
	}
	return true
}

// read decodes b, the values of one measurement series, into c.points. The argument k selects one of the
// chunk's shapes (lists of series), and the argument column selects the series within that shape. It returns
// false if b is malformed.
func (c *columns) read(k, column int, b []byte) bool {
	kind := &c.kinds[k]
	if len(b) == 0 {
		return len(kind.rows) == 0
	}
	places := b[0]
	b = b[1:]
	if places == float {
		return c.readEach(kind, column, b)
	}
	if places > maxPlaces {
		return false
	}
	last, b := sumDeltas(b, kind.before)
	for _, i := range kind.rows {
		var delta int64
		delta, b = cutDelta(b)
		last += delta
		c.points[i].Values[column] = reduced(last, places)
	}
	return b != nil && (len(b) == 0 || kind.after > 0)
}

// sumDeltas returns the sum of the first n zigzag varints in b, and the remaining bytes. rest is nil if
// b has fewer than n varints.
func sumDeltas(b []byte, n int) (sum int64, rest []byte) {
	at := 0
	for range n {
		if at+1 < len(b) && b[at]&b[at+1] < 0x80 {
			delta, length := shortDelta(b[at], b[at+1])
			sum += delta
			at += length
			continue
		}
		delta, rest := cutDelta(b[at:])
		if rest == nil {
			return 0, nil
		}
		sum += delta
		at = len(b) - len(rest)
	}
	return sum, b[at:]
}

// readEach decodes a value column whose numbers are encoded separately rather than as deltas. It
// returns false if the column is malformed.
func (c *columns) readEach(kind *kind, column int, b []byte) bool {
	for i := -kind.before; i < len(kind.rows); i++ {
		v, rest, err := cutNumber(b)
		if err != nil {
			return false
		}
		b = rest
		if i >= 0 {
			c.points[kind.rows[i]].Values[column] = v
		}
	}
	return len(b) == 0 || kind.after > 0
}

// reduced returns the decimal m / 10^places with trailing zeros removed, so that equal numbers compare
// equal with ==.
func reduced(m int64, places uint8) Number {
	for places > 0 && m%10 == 0 {
		m = m / 10
		places--
	}
	return Number{uint64(m), places}
}
