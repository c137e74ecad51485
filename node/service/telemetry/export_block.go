package telemetry

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/api"
)

// block is a shard's next measurements of an export, in list order (docs/formats/calls.md).
type block struct {
	Shapes    [][]byte     `json:"shapes,omitempty"`
	Devices   []ids.Object `json:"devices,omitempty"`   // sorted
	Names     []string     `json:"names,omitempty"`     // of Devices
	Endpoints []string     `json:"endpoints,omitempty"` // the endpoint names of Devices
	// Rows has for each measurement the difference from the previous time, the index of the device, the sequence
	// number, the index of the shape, and the row with its length.
	Rows []byte     `json:"rows,omitempty"`
	Rest *blockArgs `json:"rest,omitempty"` // the arguments for the next block; nil after the last one
}

// rowOverhead is the usual number of bytes that block.Rows has for a measurement in addition to its row.
const rowOverhead = 7

// encodeBlock returns a block without names for the collected measurements, which must be sorted.
func (c *collectorMemory) encodeBlock() (b block) {
	isUsed := make([]bool, len(c.visited))
	for i := range c.items {
		isUsed[c.items[i].visit] = true
	}
	for visit, device := range c.visited {
		if isUsed[visit] {
			b.Devices = append(b.Devices, device)
		}
	}
	slices.Sort(b.Devices)
	b.Devices = slices.Compact(b.Devices)
	devices := make([]int, len(c.visited)) // the index in b.Devices for each visit
	for visit, device := range c.visited {
		devices[visit], _ = slices.BinarySearch(b.Devices, device)
	}
	b.Rows = make([]byte, 0, len(c.rows)+rowOverhead*len(c.items))
	shapes := map[*kind]int{}
	previous := &collected{}
	shape := 0
	for i := range c.items {
		m := &c.items[i]
		if m.kind != previous.kind {
			var isKnown bool
			shape, isKnown = shapes[m.kind]
			if !isKnown {
				shape = len(b.Shapes)
				shapes[m.kind] = shape
				b.Shapes = append(b.Shapes, m.kind.stored)
			}
		}
		b.Rows = binary.AppendVarint(b.Rows, m.key.Time-previous.key.Time)
		for _, number := range [...]int{devices[m.visit], int(m.key.N), shape, int(m.to - m.from)} {
			b.Rows = binary.AppendUvarint(b.Rows, uint64(number))
		}
		b.Rows = append(b.Rows, c.rows[m.from:m.to]...)
		previous = m
	}
	return b
}

// blockReader decodes the measurements of a block one at a time. The zero value is at its end.
type blockReader struct {
	current api.StoredMeasurement

	block  block // without the rows that have been read
	shapes []series.Shape
}

func newBlockReader(b block) (r blockReader, err error) {
	if len(b.Names) != len(b.Devices) || len(b.Endpoints) != len(b.Devices) {
		return r, series.ErrRecord
	}
	r.block = b
	r.shapes = make([]series.Shape, len(b.Shapes))
	for i := 0; i < len(b.Shapes) && err == nil; i++ {
		r.shapes[i], err = series.ParseShape(b.Shapes[i])
	}
	return r, err
}

func (r *blockReader) isAtEnd() bool { return len(r.block.Rows) == 0 }

// next decodes the next measurement into r.current.
func (r *blockReader) next() error {
	f := wire.NewFields(r.block.Rows)
	m := &r.current
	m.Time += f.Varint()
	device := f.Uvarint()
	m.N = uint16(f.Uvarint())
	shape := f.Uvarint()
	row := f.Bytes()
	if f.CutOff() || device >= uint64(len(r.block.Devices)) || shape >= uint64(len(r.shapes)) {
		return series.ErrRecord
	}
	r.block.Rows = f.Rest()
	m.Device = r.block.Devices[device]
	m.SourceName = r.block.Names[device]
	m.Endpoint = r.block.Endpoints[device]
	m.Shape = &r.shapes[shape]
	return parseValues(row, m)
}

// parseValues decodes a stored row into m, whose shape must be set.
func parseValues(row []byte, m *api.StoredMeasurement) error {
	err := series.ParseRow(row, &m.Row)
	if err == nil && len(m.Row.Values) != len(m.Shape.Series) {
		return series.ErrRecord
	}
	return err
}
