package decoder

import (
	"encoding/binary"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// ErrRecord is returned when a stored record of this package is malformed.
var ErrRecord = errors.New("malformed record")

const stateVersion = 1

// Append appends the encoding of the State, a record of wire.ClassFields, to dst
// (docs/formats/decoders.md).
func (s *State) Append(dst []byte) []byte {
	dst = append(dst, stateVersion, byte(len(s.meters)))
	for _, m := range s.meters {
		dst = appendVarints(lwm2m.AppendPath(dst, m.path), m.newest, m.from, m.to, m.asked)
	}
	for i := range s.Fields {
		v := &s.Fields[i]
		for _, text := range v.texts() {
			dst = wire.AppendText(dst, *text)
		}
		dst = appendVarints(lwm2m.AppendPath(dst, v.Path), v.Stamp, v.Arrival, v.own.Stamp-v.Stamp, v.own.Arrival-v.Arrival, v.peak-v.Stamp, v.step)
		dst = binary.BigEndian.AppendUint64(v.payload.Append(dst), v.print)
		dst = lwm2m.AppendValue(dst, v.Value)
	}
	return dst
}

func (last *LastValue) texts() [6]*string {
	return [...]*string{&last.Decoder, &last.Name, &last.Column.Type, &last.Column.Fragment, &last.Column.Series, &last.holds}
}

func appendVarints(dst []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		dst = binary.AppendVarint(dst, n)
	}
	return dst
}

// ParseState decodes a State that Append encoded. Empty input gives the zero State, and malformed input
// gives ErrRecord.
func ParseState(b []byte) (s State, err error) {
	f := wire.NewFields(b)
	if len(b) == 0 {
		return s, nil
	}
	if f.Byte() != stateVersion {
		return s, ErrRecord
	}
	for range f.Byte() {
		s.meters = append(s.meters, meter{f.Path(), f.Varint(), f.Varint(), f.Varint(), f.Varint()})
	}
	for f.Len() > 0 && !f.CutOff() {
		var v LastValue
		for _, text := range v.texts() {
			*text = f.Text()
		}
		v.Path = f.Path()
		v.Stamp = f.Varint()
		v.Arrival = f.Varint()
		v.own.Stamp, v.own.Arrival, v.peak = v.Stamp+f.Varint(), v.Arrival+f.Varint(), v.Stamp+f.Varint()
		v.step = f.Varint()
		v.payload = ids.Operation(f.Uint64())
		v.print = f.Uint64()
		var n int
		if v.Value, n, err = lwm2m.ParseValue(f.Peek()); err != nil {
			return State{}, ErrRecord
		}
		f.Cut(n)
		s.Fields = append(s.Fields, v)
	}
	if f.Err() != nil {
		return State{}, ErrRecord
	}
	return s, nil
}
