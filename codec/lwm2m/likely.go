package lwm2m

import (
	"encoding/binary"
	"math"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Likely is what the bytes of an Opaque may be where no definition tells the type of the
// resource: the number that so many bytes are in TLV, KindNone for none, and the text,
// "" where they are none. Neither is known.
func (v Value) Likely() (number Value, text string) {
	if v.kind != KindOpaque {
		return Value{}, ""
	}
	if len(v.text) > 1 && printable(v.text) {
		text = v.text
	}
	b := []byte(v.text)
	switch len(b) {
	case 1:
		return Integer(int64(int8(b[0]))), text
	case 2:
		return Integer(int64(int16(binary.BigEndian.Uint16(b)))), text
	case 4:
		bits := binary.BigEndian.Uint32(b)
		if f := float64(math.Float32frombits(bits)); likelyFloat(f) {
			return Float(f), text
		}
		return Integer(int64(int32(bits))), text
	case 8:
		bits := binary.BigEndian.Uint64(b)
		if f := math.Float64frombits(bits); likelyFloat(f) {
			return Float(f), text
		}
		return Integer(int64(bits)), text
	}
	return Value{}, text
}

// likelyFloat tells measured values from integers, whose bits are as a Float next to
// nothing or, for times of this century, more than anybody measures.
func likelyFloat(f float64) bool {
	size := math.Abs(f)
	return size >= 1e-6 && size < 1e8
}

func printable(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) })
}
