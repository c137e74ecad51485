package series

import (
	"bytes"
	"encoding/binary"
	"math"

	"dormouse/codec/wire"
)

const (
	// MaxChunk is how many rows a chunk has at most.
	MaxChunk = 1024
	// MaxChunkValues is how many values all its rows together have at most: few bytes
	// cannot ask for much memory.
	MaxChunkValues = 64 * MaxChunk
)

// Point is a row with its place among those of its device.
type Point struct {
	Time int64
	N    uint16
	Row
}

const chunkVersion = 1

// AppendChunk appends the rows of a device, of which there are 1 to MaxChunk with at most
// MaxChunkValues, in order of time and n. The key of the chunk is that of the first one.
//
//	version(1) count-1, then by columns, each with its length before it:
//	times    deltas of deltas
//	n        of each row where it is not 0 everywhere, else nothing
//	kinds    the shapes: number [shape], then runs: which, how often
//	others   place, JSON of those rows that have members of their own
//	device   place, device time - time of those rows that have one, each as its distance from the last
//	values   for each shape each series: places, then deltas of the decimals;
//	         or 9, then each number by itself
func AppendChunk(dst []byte, points []Point) []byte {
	dst = binary.AppendUvarint(append(dst, chunkVersion), uint64(len(points)-1))
	dst = appendBytes(dst, appendTimes(nil, points))
	dst = appendBytes(dst, appendNs(nil, points))
	kinds, which := kindsOf(points)
	dst = appendBytes(dst, appendKinds(nil, kinds, which))
	dst = appendBytes(dst, appendOthers(nil, points))
	dst = appendBytes(dst, appendDevice(nil, points))
	var column []Number
	for k, kind := range kinds {
		for c := range kind.Values {
			column = column[:0]
			for i := range points {
				if which[i] == k {
					column = append(column, points[i].Values[c])
				}
			}
			dst = appendBytes(dst, appendColumn(nil, column))
		}
	}
	return dst
}

func appendTimes(dst []byte, points []Point) []byte {
	last, delta := points[0].Time, int64(0)
	for _, p := range points[1:] {
		d := p.Time - last
		dst = binary.AppendUvarint(dst, zigzag(d-delta))
		last, delta = p.Time, d
	}
	return dst
}

func appendNs(dst []byte, points []Point) []byte {
	some := false
	for _, p := range points {
		some = some || p.N != 0
		dst = binary.AppendUvarint(dst, uint64(p.N))
	}
	if !some {
		return nil
	}
	return dst
}

// kindsOf finds the shapes of a chunk, each by its first row, and which of them each row
// has. A shape that is not numbered may come with another number of values each time.
func kindsOf(points []Point) (kinds []*Row, which []int) {
	which = make([]int, len(points))
next:
	for i := range points {
		r := &points[i].Row
		for k := len(kinds) - 1; k >= 0; k-- {
			if kinds[k].Shape == r.Shape && len(kinds[k].Values) == len(r.Values) && bytes.Equal(kinds[k].Inline, r.Inline) {
				which[i] = k
				continue next
			}
		}
		which[i] = len(kinds)
		kinds = append(kinds, r)
	}
	return kinds, which
}

func appendKinds(dst []byte, kinds []*Row, which []int) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(kinds)))
	for _, k := range kinds {
		dst = binary.AppendUvarint(dst, uint64(k.Shape))
		if k.Shape == 0 {
			dst = appendBytes(dst, k.Inline)
		}
		dst = binary.AppendUvarint(dst, uint64(len(k.Values)))
	}
	if len(kinds) == 1 {
		return dst
	}
	for i := 0; i < len(which); {
		run := i + 1
		for run < len(which) && which[run] == which[i] {
			run++
		}
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(which[i])), uint64(run-i))
		i = run
	}
	return dst
}

func appendOthers(dst []byte, points []Point) []byte {
	for i := range points {
		if points[i].Other != nil {
			dst = appendBytes(binary.AppendUvarint(dst, uint64(i)), points[i].Other)
		}
	}
	return dst
}

func appendDevice(dst []byte, points []Point) []byte {
	row, ahead := -1, int64(0)
	for i := range points {
		if p := &points[i]; p.Device != 0 {
			dst = binary.AppendUvarint(dst, uint64(i-row-1))
			dst = binary.AppendVarint(dst, p.Device-p.Time-ahead)
			row, ahead = i, p.Device-p.Time
		}
	}
	return dst
}

// appendColumn brings decimals to as many places as the one with most has.
func appendColumn(dst []byte, column []Number) []byte {
	places := uint8(0)
	for _, v := range column {
		places = max(places, v.kind)
	}
	start := len(dst)
	dst = append(dst, places)
	last := int64(0)
	for _, v := range column {
		m, ok := v.scaled(places)
		if !ok || m-last > math.MaxInt64/2 || m-last < math.MinInt64/2 {
			return appendEach(append(dst[:start], float), column)
		}
		dst = binary.AppendUvarint(dst, zigzag(m-last))
		last = m
	}
	return dst
}

func appendEach(dst []byte, column []Number) []byte {
	for _, v := range column {
		dst = v.Append(dst)
	}
	return dst
}

// scaled is the decimal with so many places; ok is false where it has no room, or is none.
func (n Number) scaled(places uint8) (m int64, ok bool) {
	if places > maxPlaces || n.kind > places {
		return 0, false
	}
	const room = math.MaxInt64 / 4 // so that differences have room, too
	m, by := int64(n.bits), powers[places-n.kind]
	if m > room/by || m < -room/by {
		return 0, false
	}
	return m * by, true
}

// ParseChunk reads the rows of a chunk whose first one has the time first, in order; they
// alias b. wanted says which columns are: of those that are not the values are 0. nil: all.
func ParseChunk(b []byte, first int64, wanted func(shape uint32, column int) bool) ([]Point, error) {
	return ParseChunkBetween(b, first, math.MinInt64, math.MaxInt64, wanted)
}

// ParseChunkBetween is ParseChunk for the rows from a time on and before another. It allocates
// nothing for the other rows, and may miss damage among them.
func ParseChunkBetween(b []byte, first, from, to int64, wanted func(shape uint32, column int) bool) ([]Point, error) {
	f := wire.NewFields(b)
	if f.Byte() != chunkVersion {
		return nil, ErrRecord
	}
	count := f.Uvarint() + 1
	if f.CutOff() || count == 0 || count > MaxChunk {
		return nil, ErrRecord
	}
	c := columns{count: int(count)}
	times, ns, kinds, others, device := f.Bytes(), f.Bytes(), f.Bytes(), f.Bytes(), f.Bytes()
	if f.CutOff() || !c.readTimes(times, first, from, to) {
		return nil, ErrRecord
	}
	if len(c.points) == 0 {
		return nil, nil
	}
	if !c.readNs(ns) || !c.readKinds(kinds) || !c.readOthers(others) || !c.readDevice(device) {
		return nil, ErrRecord
	}
	for k := range c.kinds {
		for column := range c.kinds[k].values {
			bytes := f.Bytes()
			if f.CutOff() || (wanted == nil || wanted(c.kinds[k].shape, column)) && !c.read(k, column, bytes) {
				return nil, ErrRecord
			}
		}
	}
	if f.Err() != nil {
		return nil, ErrRecord
	}
	return c.points, nil
}

// ChunkLen is how many rows a chunk has, 0 where it is none.
func ChunkLen(b []byte) int {
	f := wire.NewFields(b)
	version, count := f.Byte(), f.Uvarint()+1
	if f.CutOff() || version != chunkVersion || count > MaxChunk {
		return 0
	}
	return int(count)
}
