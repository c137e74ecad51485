package observe

import (
	"encoding/binary"
	"math"

	"dormouse/codec/wire"
)

// numbers returns pointers to the optional numeric fields of the stored form, in their stored order. A
// field is omitted from the stored form if it is 0.
func (s *RenewalState) numbers() [4]*uint32 {
	return [...]*uint32{&s.period, (*uint32)(&s.hintWait), (*uint32)(&s.silenceWait), (*uint32)(&s.renewed)}
}

// presentShift is the position, in the first byte of the stored form, of the presence bit for the first
// optional number. The lower bits hold the flags.
const presentShift = 4

// Append appends the encoded RenewalState to dst (docs/formats/endpoint.md).
func (s *RenewalState) Append(dst []byte) []byte {
	head := len(dst)
	dst = append(dst, byte(s.flags&basicFlags))
	for i, n := range s.numbers() {
		if *n != 0 {
			dst[head] |= 1 << (presentShift + i)
			dst = binary.AppendUvarint(dst, uint64(*n))
		}
	}
	if s.renewed != 0 {
		dst = append(dst, s.spent, s.repetitions)
	}
	return dst
}

// ParseRenewalState decodes a RenewalState that RenewalState.Append encoded. If the bytes are malformed, it marks f as
// failed.
func ParseRenewalState(f *wire.Fields) (s RenewalState) {
	head := f.Byte()
	s.flags = flags(head) & basicFlags
	for i, n := range s.numbers() {
		if head&(1<<(presentShift+i)) == 0 {
			continue
		}
		value := f.Uvarint()
		if value == 0 || value > math.MaxUint32 {
			f.Fail()
		}
		*n = uint32(value)
	}
	if s.renewed != 0 {
		s.spent = f.Byte()
		s.repetitions = f.Byte()
	}
	return s
}

// AppendLearned is Append followed by what the RenewalState has learned.
func (s *RenewalState) AppendLearned(dst []byte) []byte {
	return append(s.Append(dst), byte(s.pace), byte(s.flags&learningFlags))
}

// ParseLearned decodes a RenewalState that RenewalState.AppendLearned encoded. If the bytes are malformed, it marks f
// as failed.
func ParseLearned(f *wire.Fields) RenewalState {
	s := ParseRenewalState(f)
	s.pace = pace(f.Byte())
	more := flags(f.Byte())
	if s.pace > slowestPace || more&^learningFlags != 0 || more != 0 && !s.IsLearning() {
		f.Fail()
	}
	s.flags |= more
	return s
}
