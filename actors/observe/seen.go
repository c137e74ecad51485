package observe

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// Seen holds the fingerprints of an observation's latest notifications, for detecting duplicates: the
// last Non-confirmable message, then the last two Confirmable messages, newest first. Unused entries
// are 0. The Observe sequence number cannot identify a duplicate, because Leshan's client uses the same
// number for several notifications.
type Seen [3]uint32

func fingerprint(m *coap.Message) uint32 { return exchange.Fingerprint(uint32(m.MessageID), m) | 1 }

// Has reports whether m is an exact duplicate of one of the remembered notifications.
func (s Seen) Has(m *coap.Message) bool { return slices.Contains(s[:], fingerprint(m)) }

// With returns a copy of s that also remembers m. A response that is piggybacked on an ACK is not
// remembered, because it can never be mistaken for a notification.
func (s Seen) With(m *coap.Message) Seen {
	switch m.Type {
	case coap.NonConfirmable:
		s[0] = fingerprint(m)
	case coap.Confirmable:
		s[1], s[2] = fingerprint(m), s[1]
	}
	return s
}

// AnySeen reports whether any [Mark] (the record of an observation's newest notification) has fingerprints
// for detecting duplicate notifications. If so, the marks must be encoded with [AppendSeenMarks].
func AnySeen(marks []Mark) bool {
	return slices.ContainsFunc(marks, func(m Mark) bool { return m.Seen != Seen{} })
}

// AppendSeenMarks appends the encoded marks, which record each observation's newest notification, to dst. It
// extends the encoding of [AppendMarks] with the fingerprints for detecting duplicates, and is used from
// format level 4 on.
func AppendSeenMarks(dst []byte, marks []Mark) []byte {
	for i := range marks {
		dst = marks[i].Seen.append(AppendMarks(dst, marks[i:i+1]))
	}
	return dst
}

func (s Seen) append(dst []byte) []byte {
	present := len(dst)
	dst = append(dst, 0)
	for bit, print := range s {
		if print != 0 {
			dst[present] |= 1 << bit
			dst = binary.BigEndian.AppendUint32(dst, print)
		}
	}
	return dst
}

// ParseSeenMarks decodes the marks that AppendSeenMarks encoded. It consumes all remaining bytes of f.
func ParseSeenMarks(f *wire.Fields) (marks []Mark) {
	for f.Len() > 0 {
		marks = append(marks, parseSeenMark(f))
	}
	return marks
}

func parseSeenMark(f *wire.Fields) Mark {
	return Mark{Sequence: uint32(f.Uvarint()), At: f.Time(), Seen: parseSeen(f)}
}

func parseSeen(f *wire.Fields) (s Seen) {
	present := f.Byte()
	if present>>len(s) != 0 {
		f.Fail()
	}
	for bit := range s {
		if present&(1<<bit) != 0 {
			s[bit] = uint32(f.Uint16())<<16 | uint32(f.Uint16())
		}
	}
	return s
}
