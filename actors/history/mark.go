package history

import (
	"encoding/binary"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Mark is a small summary of a device's history, such as the time of its newest measurement. It lets a Recorder append
// data without reading the history first. The zero Mark describes a device without data.
//
// It is stored with the device's connection state, which every message reads and writes anyway.
type Mark struct {
	Last   int64  // time of the newest measurement, Unix ms
	N      uint16 // sequence number of the newest measurement
	Rows   uint16 // rows written since the last chunk, in the time bucket of Last
	Late   bool   // one of those rows is older than its predecessor
	Alarms uint16 // number of uncleared alarms
	Device int64  // newest device timestamp stored next to a server time or in a Mixed message, Unix ms; 0 if none
	Shapes [maxKnownShapes]Known
	// OwnFrom is a time in Unix milliseconds. All measurements at or after it were derived from the device's own
	// messages, by mappings or decoder scripts, rather than supplied by another system. It is 0 if no such time is
	// known, as in the marks of releases before 0.4.0.
	OwnFrom int64
	// Checked is true once a recorder has verified the mark against the data in the device's current
	// tenant.
	Checked bool
	// Counted is true if the caller has just verified Alarms against the store, so that a new Recorder need not count
	// the alarms again. It is not stored.
	Counted bool
}

// maxKnownShapes is the number of recently used measurement shapes (type and series names) that a [Mark] caches. A few
// are enough, because a device's message usually has the same shapes as its previous message.
const maxKnownShapes = 4

// Known identifies a measurement shape (type and series names) that a device used recently, by its number and
// fingerprint. Number is 0 in an unused entry.
type Known struct {
	Number uint32
	Print  uint64 // 48-bit fingerprint of the shape
}

// Versions of a stored Mark. Version 2 has the same layout as version 1, and means that Mark.Checked is
// true. Version 3 also means that Mark.OwnFrom is 1, which saves a byte in the marks of most devices.
const (
	markVersion        = 1
	markVersionChecked = 2
	markVersionAllOwn  = 3
)

const (
	markLate = 1 << iota
	markAlarms
	markDevice
	markOwnFrom
)

// IsZero reports whether m is the zero Mark, which need not be stored.
func (m *Mark) IsZero() bool { return *m == Mark{} }

// Append appends the mark's stored form to dst and returns the extended slice.
func (m *Mark) Append(dst []byte) []byte {
	flags := byte(markVersion << 4)
	isAllOwn := m.Checked && m.OwnFrom == 1
	if isAllOwn {
		flags = markVersionAllOwn << 4
	} else if m.Checked {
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
	if m.OwnFrom != 0 && !isAllOwn {
		flags |= markOwnFrom
	}
	dst = binary.AppendUvarint(append(dst, flags), uint64(m.Last))
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(m.N)), uint64(m.Rows))
	if m.Alarms > 0 {
		dst = binary.AppendUvarint(dst, uint64(m.Alarms))
	}
	if m.Device != 0 {
		dst = binary.AppendVarint(dst, m.Device-m.Last)
	}
	if flags&markOwnFrom != 0 {
		dst = binary.AppendUvarint(dst, uint64(m.OwnFrom))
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

// ParseMark decodes a mark that Mark.Append encoded. It returns series.ErrRecord if b is malformed.
func ParseMark(b []byte) (m Mark, err error) {
	f := wire.NewFields(b)
	flags := f.Byte()
	switch flags >> 4 {
	case markVersion:
	case markVersionChecked:
		m.Checked = true
	case markVersionAllOwn:
		m.Checked = true
		m.OwnFrom = 1
	default:
		return Mark{}, series.ErrRecord
	}
	m.Late = flags&markLate != 0
	m.Last = int64(f.Uvarint())
	m.N = uint16(f.Uvarint())
	m.Rows = uint16(f.Uvarint())
	if flags&markAlarms != 0 {
		m.Alarms = uint16(f.Uvarint())
	}
	if flags&markDevice != 0 {
		m.Device = m.Last + f.Varint()
	}
	if flags&markOwnFrom != 0 {
		m.OwnFrom = int64(f.Uvarint())
	}
	for i := 0; f.Len() > 0; i++ {
		if i == maxKnownShapes {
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

// touch moves k to the front of the cache of recently used measurement shapes (type and series names). If the cache is
// full, a new shape evicts the least recently used one.
func (m *Mark) touch(k Known) {
	at := maxKnownShapes - 1
	for i, old := range m.Shapes {
		if old.Number == k.Number || old.Number == 0 {
			at = i
			break
		}
	}
	copy(m.Shapes[1:at+1], m.Shapes[:at])
	m.Shapes[0] = k
}
