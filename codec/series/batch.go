package series

import (
	"bytes"
	"cmp"
	"slices"
)

// Batch holds decoded measurements of one device. It allocates nothing once its slices have grown, and its entries and
// values contain no pointers, which makes it much cheaper than a slice of Points. It refers to the memory of the records
// that were added to it. The zero value is empty.
type Batch struct {
	Entries []Entry
	Layouts []Layout
	// Values has the values of all entries. Those of one entry are adjacent, and begin at its index First.
	Values []Number

	others [][]byte
	kinds  []kind // of the chunk that is being decoded
	row    Row    // the row that is being decoded
}

// Entry is one measurement of a Batch.
type Entry struct {
	Time   int64
	Device int64  // see Row
	Layout uint32 // an index in Batch.Layouts
	First  uint32 // an index in Batch.Values
	other  uint32 // an index in Batch.others plus 1, or 0
	N      uint16
}

// Layout is what the measurements with the same shape have in common.
type Layout struct {
	Shape  uint32 // see Row
	Inline []byte // see Row
	Values int    // the number of values
}

// Position orders the measurements of one device. It combines a time and a sequence number.
type Position int64

// PositionOf returns the position of the measurement with the sequence number n at a time from 0 to MaxTime+1.
func PositionOf(ms int64, n uint16) Position { return Position(ms<<16 | int64(n)) }

// Time returns the time of the position in Unix milliseconds.
func (p Position) Time() int64 { return int64(p >> 16) }

// Position returns the place of the entry among the device's measurements.
func (e *Entry) Position() Position { return PositionOf(e.Time, e.N) }

// HasOther reports whether the measurement has additional fields.
func (e *Entry) HasOther() bool { return e.other != 0 }

// Reset empties the batch, and keeps its memory.
func (b *Batch) Reset() {
	clear(b.Layouts)
	clear(b.others)
	*b = Batch{
		Entries: b.Entries[:0], Layouts: b.Layouts[:0], Values: b.Values[:0], others: b.others[:0], kinds: b.kinds,
		row: Row{Values: b.row.Values},
	}
}

// Row returns an entry as a Row, which shares its memory with the batch.
func (b *Batch) Row(e *Entry) Row {
	layout := &b.Layouts[e.Layout]
	end := int(e.First) + layout.Values
	row := Row{Shape: layout.Shape, Inline: layout.Inline, Device: e.Device, Values: b.Values[e.First:end:end]}
	if e.HasOther() {
		row.Other = b.others[e.other-1]
	}
	return row
}

// AddRows appends the measurements of a stored row or row group, whose key has the given position.
func (b *Batch) AddRows(record []byte, at Position) error {
	var few [8][]byte
	for i, row := range SplitRows(few[:0], record) {
		r := &b.row
		err := ParseRow(row, r)
		if err != nil {
			return err
		}
		e := Entry{Time: at.Time(), N: uint16(at) + uint16(i), Device: r.Device, First: uint32(len(b.Values))}
		e.Layout = b.layoutOf(Layout{r.Shape, r.Inline, len(r.Values)})
		if r.Other != nil {
			b.setOther(&e, r.Other)
		}
		b.Values = append(b.Values, r.Values...)
		b.Entries = append(b.Entries, e)
	}
	return nil
}

func (b *Batch) setOther(e *Entry, other []byte) {
	b.others = append(b.others, other)
	e.other = uint32(len(b.others))
}

// layoutOf returns the index of a layout, and adds the layout unless it is among the latest ones.
func (b *Batch) layoutOf(l Layout) uint32 {
	const searched = 32
	for i := len(b.Layouts) - 1; i >= max(0, len(b.Layouts)-searched); i-- {
		known := &b.Layouts[i]
		if known.Shape == l.Shape && known.Values == l.Values && bytes.Equal(known.Inline, l.Inline) {
			return uint32(i)
		}
	}
	b.Layouts = append(b.Layouts, l)
	return uint32(len(b.Layouts) - 1)
}

// Arrange sorts the entries, and keeps those in the range [from, to). Of several with one position, it keeps the last.
func (b *Batch) Arrange(from, to Position) {
	all := b.Entries
	if !isAscending(all) {
		slices.SortStableFunc(all, func(x, y Entry) int { return cmp.Compare(x.Position(), y.Position()) })
		slices.Reverse(all)
		all = slices.CompactFunc(all, func(x, y Entry) bool { return x.Position() == y.Position() })
		slices.Reverse(all)
	}
	countBefore := func(at Position) int {
		n, _ := slices.BinarySearchFunc(all, at, func(e Entry, at Position) int { return cmp.Compare(e.Position(), at) })
		return n
	}
	all = all[:countBefore(to)]
	b.Entries = slices.Delete(all, 0, countBefore(from))
}

func isAscending(all []Entry) bool {
	for i := 1; i < len(all); i++ {
		if all[i-1].Position() >= all[i].Position() {
			return false
		}
	}
	return true
}
