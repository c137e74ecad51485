package series

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/wire"
)

// AddChunk appends those rows of a chunk whose time is in the range [from, to). It may not detect corruption in the other
// rows. The arguments first and wanted are those of [ParseChunk]. After an error, the batch must be reset.
func (b *Batch) AddChunk(chunk []byte, first, from, to int64, wanted func(shape uint32, column int) bool) error {
	f := wire.NewFields(chunk)
	if f.Byte() != chunkVersion {
		return ErrRecord
	}
	count := f.Uvarint() + 1
	if f.CutOff() || count == 0 || count > MaxChunk {
		return ErrRecord
	}
	c := columns{Batch: b, count: int(count)}
	times := f.Bytes()
	ns := f.Bytes()
	kinds := f.Bytes()
	others := f.Bytes()
	device := f.Bytes()
	if f.CutOff() || !c.readTimes(times, first, from, to) {
		return ErrRecord
	}
	if len(c.added) == 0 {
		return nil
	}
	if !c.readNs(ns) || !c.readKinds(kinds) || !c.readOthers(others) || !c.readDevice(device) {
		return ErrRecord
	}
	c.placeValues()
	for i := range b.kinds {
		k := &b.kinds[i]
		for column := range k.values {
			bytes := f.Bytes()
			isWanted := wanted == nil || wanted(b.Layouts[k.layout].Shape, column)
			if f.CutOff() || isWanted && !c.read(k, column, bytes) {
				return ErrRecord
			}
		}
	}
	if f.Err() != nil {
		return ErrRecord
	}
	return nil
}

// columns is the state for decoding a chunk, a block of measurements that is stored column by column. It
// adds a contiguous range of the chunk's rows to a batch.
type columns struct {
	*Batch
	count   int     // the total number of rows in the chunk
	skipped int     // the number of rows before added
	added   []Entry // the end of Entries
	values  int     // the number of values in all rows of the chunk
}

// kind describes the measurements in a chunk that have the same shape: the same measurement type and list of
// series.
type kind struct {
	layout uint32
	values int // of each row
	rows   int // the number of rows with this shape in columns.added
	before int // the number of such rows before them
	after  int // the number of such rows after them
	first  int // the index in Batch.Values from which on their values follow each other
}

// entry returns the Entry for the chunk's row with the given index, or nil if that row is outside the
// decoded range.
func (c *columns) entry(row int) *Entry {
	row -= c.skipped
	if row < 0 || row >= len(c.added) {
		return nil
	}
	return &c.added[row]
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

// readTimes decodes the times column b, starting from the first row's time, and creates an Entry for
// each row in the range [from, to). It returns false if the column is malformed.
func (c *columns) readTimes(b []byte, time, from, to int64) bool {
	start := len(c.Entries)
	c.Entries = slices.Grow(c.Entries, c.count)
	added := c.Entries[start : start+c.count]
	n := 0
	row := 0
	at := 0
	delta := int64(0)
	for ; time < to; time += delta {
		if time >= from || n > 0 {
			added[n] = Entry{} // in place, because copying a struct that has just been written stalls the processor
			added[n].Time = time
			n++
		}
		row++
		if row == c.count {
			break
		}
		if at < len(b) && b[at] == 0 { // the interval is regular
			at++
			continue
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
	c.Entries = c.Entries[:start+n]
	c.added = added[:n]
	c.skipped = row - n
	return row < c.count || at == len(b)
}

// readNs decodes a chunk's column of N values, which order the rows that have the same timestamp. It returns false if
// the column is malformed.
func (c *columns) readNs(b []byte) bool {
	if len(b) == 0 {
		return true
	}
	f := wire.NewFields(b)
	for row := range c.count {
		e := c.entry(row)
		n := f.Uvarint()
		if e != nil {
			e.N = uint16(n)
		}
	}
	return f.Err() == nil
}

// readOthers decodes the column of additional JSON fields. It returns false if the column is malformed.
func (c *columns) readOthers(b []byte) bool {
	f := wire.NewFields(b)
	for f.Len() > 0 {
		row := f.Uvarint()
		other := f.Bytes()
		if f.CutOff() || row >= uint64(c.count) {
			return false
		}
		if e := c.entry(int(row)); e != nil {
			c.setOther(e, other)
		}
	}
	return true
}

// readDevice decodes the device time column. It returns false if the column is malformed.
func (c *columns) readDevice(b []byte) bool {
	f := wire.NewFields(b)
	for row, ahead := uint64(0), int64(0); f.Len() > 0; row++ {
		skip := f.Uvarint()
		ahead += f.Varint()
		if f.CutOff() || skip >= uint64(c.count)-row {
			return false
		}
		row += skip
		if e := c.entry(int(row)); e != nil {
			e.Device = e.Time + ahead
		}
		if row+1 == uint64(c.count) {
			return f.Len() == 0
		}
	}
	return !f.CutOff()
}

// readKinds decodes the column that records the shape (measurement type and list of series) of each row. It returns
// false if the column is malformed.
func (c *columns) readKinds(b []byte) bool {
	f := wire.NewFields(b)
	n := f.Uvarint()
	if n == 0 || n > uint64(c.count) {
		return false
	}
	c.kinds = c.kinds[:0]
	for range n {
		shape := f.Uvarint()
		var inline []byte
		if shape == 0 {
			inline = f.Bytes()
		}
		values := f.Uvarint()
		if f.CutOff() || shape > maxShape || values > MaxSeries {
			return false
		}
		c.kinds = append(c.kinds, kind{layout: c.layoutOf(Layout{uint32(shape), inline, int(values)}), values: int(values)})
	}
	if n == 1 {
		return c.assignKind(0, 0, c.count) && f.Err() == nil
	}
	at := 0
	for at < c.count {
		k := f.Uvarint()
		run := f.Uvarint()
		if f.CutOff() || k >= n || run == 0 || run > uint64(c.count-at) || !c.assignKind(int(k), at, int(run)) {
			return false
		}
		at += int(run)
	}
	return f.Err() == nil
}

// assignKind assigns the kind with the index k to consecutive rows of the chunk. The argument at is the index of the first
// row, and run is the number of rows. It returns false if the chunk would exceed MaxChunkValues.
//
// Until placeValues has run, the Layout of an entry is k, and its First counts from the first value of the kind.
func (c *columns) assignKind(k, at, run int) bool {
	kind := &c.kinds[k]
	c.values += run * kind.values
	before := min(max(c.skipped-at, 0), run)
	after := min(max(at+run-c.skipped-len(c.added), 0), run)
	at = at + before - c.skipped
	run = run - before - after
	for i := range run {
		e := &c.added[at+i]
		e.Layout = uint32(k)
		e.First = uint32((kind.rows + i) * kind.values)
	}
	kind.before += before
	kind.rows += run
	kind.after += after
	return c.values <= MaxChunkValues
}

// placeValues adds zeros for the values of all kinds to the batch, and makes the entries refer to them.
func (c *columns) placeValues() {
	kinds := c.kinds
	end := len(c.Values)
	for i := range kinds {
		kinds[i].first = end
		end += kinds[i].rows * kinds[i].values
	}
	c.Values = append(c.Values, make([]Number, end-len(c.Values))...)
	for i := range c.added {
		e := &c.added[i]
		k := &kinds[e.Layout]
		e.Layout = k.layout
		e.First += uint32(k.first)
	}
}

// read decodes b, the values of the series with the index column in the rows of one kind. It returns false if b is
// malformed.
func (c *columns) read(k *kind, column int, b []byte) bool {
	if len(b) == 0 {
		return k.rows == 0
	}
	places := b[0]
	values := c.Values[k.first : k.first+k.rows*k.values]
	if places == float {
		return k.readEach(values, column, b[1:])
	}
	if places > maxPlaces {
		return false
	}
	last, b := sumDeltas(b[1:], k.before)
	if b == nil {
		return false
	}
	at := 0
	for i, step := column, k.values; i < len(values); i += step {
		if at+1 < len(b) && b[at]&b[at+1] < 0x80 {
			delta, length := shortDelta(b[at], b[at+1])
			last += delta
			at += length
		} else {
			delta, rest := cutDelta(b[at:])
			if rest == nil {
				return false
			}
			last += delta
			at = len(b) - len(rest)
		}
		values[i] = reduced(last, places)
	}
	return at == len(b) || k.after > 0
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

// readEach is like columns.read for a column whose numbers are encoded separately rather than as deltas. The argument
// values has the values of all rows of the kind.
func (k *kind) readEach(values []Number, column int, b []byte) bool {
	for i := -k.before; i < k.rows; i++ {
		v, rest, err := cutNumber(b)
		if err != nil {
			return false
		}
		b = rest
		if i >= 0 {
			values[i*k.values+column] = v
		}
	}
	return len(b) == 0 || k.after > 0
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
