package series

import (
	"encoding/binary"

	"dormouse/codec/wire"
)

// Row is the stored record of one measurement. The measurement's time and device are part of its Key.
type Row struct {
	Shape  uint32   // the shape's number; 0 if the device has too many shapes, so that Inline is used
	Inline []byte   // the encoded Shape, if the row has no shape number
	Device int64    // the device's timestamp in Unix ms if the key has the server's time; otherwise 0
	Values []Number // one value for each series of the shape
	Other  []byte   // additional fields of this measurement as one JSON object; nil if there are none
}

// The flags in the low three bits of the first varint of a stored measurement. The higher bits hold the
// number of the measurement's [Shape].
const (
	rowOther = 1 << iota
	rowDevice
	rowGroup // the record is not a row, but a group of rows; see AppendGroup

	rowFlags = iota
)

// Append appends the stored encoding of the row to dst: varint(shape<<3 | flags), then the optional
// inline shape, additional fields and device time, and then the values.
func (r *Row) Append(dst []byte) []byte {
	head := uint64(r.Shape) << rowFlags
	if r.Other != nil {
		head |= rowOther
	}
	if r.Device != 0 {
		head |= rowDevice
	}
	dst = binary.AppendUvarint(dst, head)
	if r.Shape == 0 {
		dst = appendBytes(dst, r.Inline)
	}
	if r.Other != nil {
		dst = appendBytes(dst, r.Other)
	}
	if r.Device != 0 {
		dst = binary.AppendVarint(dst, r.Device)
	}
	for _, v := range r.Values {
		dst = v.Append(dst)
	}
	return dst
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// ParseRow decodes a row written by Row.Append into r, and returns ErrRecord for malformed data. It
// reuses the memory of r.Values, and r.Inline and r.Other refer to b.
func ParseRow(b []byte, r *Row) error {
	f := wire.NewFields(b)
	head := f.Uvarint()
	if f.CutOff() || head&rowGroup != 0 || head>>rowFlags > maxShape {
		return ErrRecord
	}
	*r = Row{Shape: uint32(head >> rowFlags), Values: r.Values[:0]}
	if r.Shape == 0 {
		r.Inline = f.Bytes()
	}
	if head&rowOther != 0 {
		r.Other = f.Bytes()
	}
	if head&rowDevice != 0 {
		r.Device = f.Varint()
	}
	if f.CutOff() {
		return ErrRecord
	}
	for rest := f.Rest(); len(rest) > 0; {
		v, left, err := cutNumber(rest)
		if err != nil {
			return err
		}
		r.Values = append(r.Values, v)
		rest = left
	}
	return nil
}

const maxShape = 1 << 20
