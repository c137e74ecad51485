package decoding

import (
	"encoding/binary"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// MaxSkipped is the number at which a Skip stops counting. A device that never reports its model therefore
// causes only a limited number of writes.
const MaxSkipped = 1000

// Skip counts the payloads of one resource that a decoder did not get because its filter needs the device's
// model, and that were not held either. They turn out to be lost if the model arrives and the filter matches.
type Skip struct {
	Decoder  string
	Path     lwm2m.Path // of the first payload; the other instances of the resource are counted with it
	Payloads int
}

// Covers reports whether s counts the payloads that the named decoder would get from the path p.
func (s *Skip) Covers(decoder string, p lwm2m.Path) bool {
	return s.Decoder == decoder && s.Path.Object() == p.Object() && s.Path.Resource() == p.Resource()
}

// Skips holds the counts of one device.
type Skips []Skip

// Add counts one more payload, and reports whether the list has changed.
func (list *Skips) Add(decoder string, p lwm2m.Path) (changed bool) {
	switch i := slices.IndexFunc(*list, func(s Skip) bool { return s.Covers(decoder, p) }); {
	case i < 0:
		*list = append(*list, Skip{decoder, p, 1})
	case (*list)[i].Payloads < MaxSkipped:
		(*list)[i].Payloads++
	default:
		return false
	}
	return true
}

// Append appends the stored encoding of the counts to dst (docs/formats/endpoint.md).
func (list Skips) Append(dst []byte) []byte {
	for _, s := range list {
		dst = binary.BigEndian.AppendUint16(lwm2m.AppendPath(wire.AppendText(dst, s.Decoder), s.Path), uint16(s.Payloads))
	}
	return dst
}

// ParseSkips decodes the Skips that Append encoded, consuming the rest of f. Errors are recorded in f.
func ParseSkips(f *wire.Fields) (list Skips) {
	for f.Len() > 0 && !f.CutOff() {
		list = append(list, Skip{f.Text(), f.Path(), int(f.Uint16())})
	}
	return list
}
