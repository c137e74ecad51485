package history

import (
	"encoding/binary"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Mark is what a Recorder must know of a device that was asleep. It lies with its contact
// record, which each message reads and writes anyway. The zero Mark is of a device without
// data.
type Mark struct {
	Last   int64  // time of the newest measurement, Unix ms
	N      uint16 // its n
	Rows   uint16 // rows since the last chunk, in the bucket of Last
	Late   bool   // one of them is older than the one before it
	Alarms uint16 // that are not cleared
	Device int64  // the newest time of the device's clock beside one of the server, or in a Mixed message, Unix ms; 0: none
	Shapes [known]Known
	// Checked: a recorder has made the mark agree with the data of the device's present tenant.
	// It is stored from format level 3 on.
	Checked bool
	// Counted tells a new recorder that its caller has just counted the alarms. It is not stored.
	Counted bool
}

// known is how many shapes a Mark names: a message mostly has the same ones as the last.
const known = 4

// Known is a shape by its number and fingerprint. Number 0: none.
type Known struct {
	Number uint32
	Print  uint64 // 48 bits
}

// Versions of the stored form. The second differs only in that the mark is Checked.
const (
	markVersion        = 1
	markVersionChecked = 2
)

const (
	markLate = 1 << iota
	markAlarms
	markDevice
	markMore = 1<<iota - 1
)

// IsZero reports that there is nothing to keep.
func (m *Mark) IsZero() bool { return *m == Mark{} }

// Append appends the stored form.
func (m *Mark) Append(dst []byte) []byte {
	flags := byte(markVersion << 4)
	if m.Checked {
		flags = markVersionChecked << 4
	}
	if m.Late {
		flags |= markLate
	}
	if m.Alarms > 0 {
		flags |= markAlarms
	}
	if m.Device != 0 {
		flags |= markDevice
	}
	dst = binary.AppendUvarint(append(dst, flags), uint64(m.Last))
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(m.N)), uint64(m.Rows))
	if m.Alarms > 0 {
		dst = binary.AppendUvarint(dst, uint64(m.Alarms))
	}
	if m.Device != 0 {
		dst = binary.AppendVarint(dst, m.Device-m.Last)
	}
	for _, k := range m.Shapes {
		if k.Number == 0 {
			break
		}
		dst = binary.AppendUvarint(dst, uint64(k.Number))
		dst = append(dst, byte(k.Print>>40), byte(k.Print>>32), byte(k.Print>>24), byte(k.Print>>16), byte(k.Print>>8), byte(k.Print))
	}
	return dst
}

// ParseMark reads what Append wrote.
func ParseMark(b []byte) (m Mark, err error) {
	f := wire.NewFields(b)
	flags := f.Byte()
	if m.Checked = flags>>4 == markVersionChecked; flags>>4 != markVersion && !m.Checked || flags&0xf&^markMore != 0 {
		return Mark{}, series.ErrRecord
	}
	m.Late = flags&markLate != 0
	m.Last, m.N, m.Rows = int64(f.Uvarint()), uint16(f.Uvarint()), uint16(f.Uvarint())
	if flags&markAlarms != 0 {
		m.Alarms = uint16(f.Uvarint())
	}
	if flags&markDevice != 0 {
		m.Device = m.Last + f.Varint()
	}
	for i := 0; f.Len() > 0; i++ {
		if i == known {
			return Mark{}, series.ErrRecord
		}
		m.Shapes[i].Number = uint32(f.Uvarint())
		for _, b := range f.Cut(6) {
			m.Shapes[i].Print = m.Shapes[i].Print<<8 | uint64(b)
		}
	}
	if f.Err() != nil {
		return Mark{}, series.ErrRecord
	}
	return m, nil
}

// touch puts a shape in front of the others.
func (m *Mark) touch(k Known) {
	at := known - 1
	for i, old := range m.Shapes {
		if old.Number == k.Number || old.Number == 0 {
			at = i
			break
		}
	}
	copy(m.Shapes[1:at+1], m.Shapes[:at])
	m.Shapes[0] = k
}
