package observework

import (
	"encoding/binary"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

const (
	flagResolved byte = 1 << iota
	flagRead
)

// Append appends the stored encoding of the AutoHistory to dst (docs/formats/endpoint.md). It appends
// nothing for an empty AutoHistory.
func (h *AutoHistory) Append(dst []byte) []byte {
	if h.IsEmpty() {
		return dst
	}
	for _, sum := range h.Alarms {
		dst = binary.AppendUvarint(dst, uint64(sum))
	}
	dst = binary.AppendUvarint(dst, uint64(len(h.Refusals)))
	for i := range h.Refusals {
		r := &h.Refusals[i]
		var flags byte
		if r.Resolved {
			flags |= flagResolved
		}
		if r.Read {
			flags |= flagRead
		}
		dst = append(dst, byte(r.Kind), byte(r.Reason), byte(r.Code), flags, byte(min(r.Tries, 255)))
		dst = binary.AppendUvarint(dst, uint64(r.Held))
		dst = wire.AppendTime(wire.AppendTime(dst, r.At), r.Next)
		dst = wire.AppendText(lwm2m.AppendPath(dst, r.Path), r.Text)
	}
	return h.Cancels.Append(dst)
}

// ParseAutoHistory decodes an AutoHistory that Append encoded, consuming the rest of f. Errors are recorded in f.
func ParseAutoHistory(f *wire.Fields) AutoHistory {
	h := AutoHistory{Alarms: [2]uint32{uint32(f.Uvarint()), uint32(f.Uvarint())}}
	n := f.Uvarint()
	if n > uint64(f.Len()) {
		f.Fail()
		return AutoHistory{}
	}
	for range n {
		r := Refusal{AutoKey: AutoKey{Kind: AutoKind(f.Byte())}, Reason: Reason(f.Byte()), Code: coap.Code(f.Byte())}
		flags := f.Byte()
		r.Resolved = flags&flagResolved != 0
		r.Read = flags&flagRead != 0
		r.Tries = int(f.Byte())
		r.Held = int(min(f.Uvarint(), observe.MaxObservations))
		r.At = f.Time()
		r.Next = f.Time()
		r.Path = f.Path()
		r.Text = f.Text()
		h.Refusals = append(h.Refusals, r)
	}
	h.Cancels = observe.Parse(f)
	return h
}
