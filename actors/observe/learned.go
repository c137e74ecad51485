package observe

import (
	"encoding/binary"
	"slices"
	"time"

	"dormouse/codec/wire"
)

// AnyLearned reports whether any [Mark] has a usual interval or an incomplete notification. If so, the marks must be
// encoded with [AppendLearnedMarks].
func AnyLearned(marks []Mark) bool {
	return slices.ContainsFunc(marks, func(m Mark) bool { return m.Renewal.IsLearning() || m.Incomplete != 0 })
}

// AppendLearnedMarks appends all fields of the marks to dst, in the encoding of format level 6. To save space, it stores
// their times relative to heard, which is the time of the device's last message.
func AppendLearnedMarks(dst []byte, marks []Mark, heard time.Time) []byte {
	for i := range marks {
		m := &marks[i]
		dst = binary.AppendUvarint(dst, uint64(m.Sequence))
		dst = binary.AppendVarint(dst, heard.UnixMilli()-m.At.UnixMilli())
		dst = m.Renewal.AppendLearned(m.Seen.append(dst))
		dst = binary.AppendUvarint(dst, uint64(m.Incomplete))
	}
	return dst
}

// ParseLearnedMarks decodes the marks that AppendLearnedMarks encoded. It consumes all remaining bytes of f.
func ParseLearnedMarks(f *wire.Fields, heard time.Time) (marks []Mark) {
	for f.Len() > 0 {
		m := Mark{Sequence: uint32(f.Uvarint())}
		if at := time.UnixMilli(heard.UnixMilli() - f.Varint()); !at.IsZero() {
			m.At = at
		}
		m.Seen = parseSeen(f)
		m.Renewal = ParseLearned(f)
		m.Incomplete = BlockDigest(f.Uvarint())
		marks = append(marks, m)
	}
	return marks
}
