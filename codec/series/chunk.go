package series

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"dormouse/codec/wire"
)

const (
	// MaxChunk is the maximum number of rows (measurements) in a chunk.
	MaxChunk = 1024
	// MaxChunkValues is the maximum total number of values in a chunk. It prevents a small encoded
	// chunk from causing a large allocation.
	MaxChunkValues = 64 * MaxChunk
)

// Point is one stored measurement together with its position in the device's data: its timestamp (Time), and
// the number N that orders measurements with the same timestamp.
type Point struct {
	Time int64
	N    uint16
	Row
}

const chunkVersion = 1

// AppendChunk appends the column-oriented encoding of one device's measurement rows to dst. points must
// be sorted by Time and N, and must have 1 to MaxChunk rows with at most MaxChunkValues values in
// total. The chunk is stored under the key of its first row.
//
// The encoding is a version byte and the row count minus 1, followed by these length-prefixed columns:
//
//	times    the deltas of the deltas between row times
//	n        N of each row; empty if N is 0 in all rows
//	kinds    the shapes, each as number [inline shape], then runs of (shape index, run length)
//	others   row index and JSON of each row that has additional fields
//	device   row index and device time - time of each row that has a device time, both delta-encoded
//	values   one column per series of each shape: the decimal places, then deltas of the scaled
//	         decimals; or 9, then each number encoded separately
func AppendChunk(dst []byte, points []Point) []byte {
	dst = binary.AppendUvarint(append(dst, chunkVersion), uint64(len(points)-1))
	var buffer [512]byte
	dst = appendBytes(dst, appendTimes(buffer[:0], points))
	dst = appendBytes(dst, appendNs(buffer[:0], points))
	kinds, which := kindsOf(points)
	dst = appendBytes(dst, appendKinds(nil, kinds, which))
	dst = appendBytes(dst, appendOthers(nil, points))
	dst = appendBytes(dst, appendDevice(nil, points))
	column := make([]Number, 0, 128)
	for k, kind := range kinds {
		for c := range kind.Values {
			column = column[:0]
			for i := range points {
				if which[i] == k {
					column = append(column, points[i].Values[c])
				}
			}
			dst = appendBytes(dst, appendColumn(buffer[:0], column))
		}
	}
	return dst
}

// appendTimes appends the times column of a chunk. It omits the first row's time, which is part of the
// chunk's key.
func appendTimes(dst []byte, points []Point) []byte {
	last := points[0].Time
	delta := int64(0)
	for _, p := range points[1:] {
		d := p.Time - last
		dst = binary.AppendUvarint(dst, zigzag(d-delta))
		last = p.Time
		delta = d
	}
	return dst
}

// appendNs appends a measurement chunk's column of N values, which order the rows that have the same
// timestamp. It returns nil if N is 0 in all rows.
func appendNs(dst []byte, points []Point) []byte {
	some := false
	for i := range points {
		p := &points[i]
		some = some || p.N != 0
		dst = binary.AppendUvarint(dst, uint64(p.N))
	}
	if !some {
		return nil
	}
	return dst
}

// kindsOf groups measurement rows by shape, that is, by measurement type and list of series. The result kinds
// holds the first row of each group, and which[i] is the group of points[i]. Rows that embed their shape
// instead of referring to it by number are grouped by the embedded shape and by their number of values, which
// may vary.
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

// appendKinds appends the column that records the shape (measurement type and list of series) of each row in
// a chunk. It writes the distinct shapes and, if there are several, the run-length encoded shape index of
// each row.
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

// appendDevice appends the device time column of a chunk, with an entry for each row that has a device
// timestamp.
func appendDevice(dst []byte, points []Point) []byte {
	row := -1
	ahead := int64(0)
	for i := range points {
		if p := &points[i]; p.Device != 0 {
			dst = binary.AppendUvarint(dst, uint64(i-row-1))
			dst = binary.AppendVarint(dst, p.Device-p.Time-ahead)
			row = i
			ahead = p.Device - p.Time
		}
	}
	return dst
}

// appendColumn appends the values of one series. It scales all decimals to the largest number of
// decimal places in the column and writes their deltas. If a value cannot be scaled, it encodes each
// value separately instead.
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

// scaled returns n × 10^places as an integer. ok is false if n is not a decimal with at most that many
// places, or if the result would be too large.
func (n Number) scaled(places uint8) (m int64, ok bool) {
	if places > maxPlaces || n.kind > places {
		return 0, false
	}
	const room = math.MaxInt64 / 4 // leaves room for sums and differences
	m = int64(n.bits)
	by := powers[places-n.kind]
	if magnitude(m) > 1<<32 && (m > room/by || m < -room/by) { // the first test avoids slow divisions
		return 0, false
	}
	return m * by, true
}

// ParseChunk decodes all measurement rows of the chunk b in order. The argument first is the time of the
// first row, taken from the chunk's key. The returned rows refer to the memory of b.
//
// The callback wanted selects the value columns to decode, and the values of other columns are 0. If the
// callback is nil, all columns are decoded.
func ParseChunk(b []byte, first int64, wanted func(shape uint32, column int) bool) ([]Point, error) {
	return ParseChunkBetween(b, first, math.MinInt64, math.MaxInt64, wanted)
}

// ParseChunkBetween is like ParseChunk, but returns only the rows whose time is in the range [from,
// to). It allocates no memory for the other rows, and may not detect corruption in them.
func ParseChunkBetween(b []byte, first, from, to int64, wanted func(shape uint32, column int) bool) ([]Point, error) {
	return ParseChunkInto(nil, b, first, from, to, wanted)
}

// ParseChunkInto is like ParseChunkBetween, but overwrites the memory of spare with its result as far as that fits.
func ParseChunkInto(spare []Point, b []byte, first, from, to int64, wanted func(shape uint32, column int) bool) ([]Point, error) {
	batch := chunkBatches.Get().(*Batch)
	defer func() {
		batch.Values = nil // the points keep them
		batch.Reset()
		chunkBatches.Put(batch)
	}()
	batch.Values = []Number{}
	err := batch.AddChunk(b, first, from, to, wanted)
	if err != nil {
		return nil, err
	}
	points := slices.Grow(spare[:0], len(batch.Entries))
	for i := range batch.Entries {
		e := &batch.Entries[i]
		points = append(points, Point{e.Time, e.N, batch.Row(e)})
	}
	return points, nil
}

// chunkBatches has the batches through which chunks are decoded into points.
var chunkBatches = sync.Pool{New: func() any { return new(Batch) }}

// ChunkLen returns the number of rows in the encoded chunk b, or 0 if b does not start with a valid
// chunk header.
func ChunkLen(b []byte) int {
	f := wire.NewFields(b)
	version := f.Byte()
	count := f.Uvarint() + 1
	if f.CutOff() || version != chunkVersion || count > MaxChunk {
		return 0
	}
	return int(count)
}
