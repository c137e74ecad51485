package handshakes

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/wire"
)

// ErrRecord is returned for bytes that are not the encoding of a History.
var ErrRecord = errors.New("the record of handshakes is malformed")

const (
	recordVersion         = 1
	flagConnectionID byte = 1
	flagProof        byte = 2
	knownFlags            = flagConnectionID | flagProof
)

// Append appends the encoding of the History, a record of wire.ClassHandshakes, to dst (docs/formats/endpoint.md). The
// history must contain a handshake.
func (h *History) Append(dst []byte) []byte {
	var flags byte
	if h.hasConnectionID {
		flags = flagConnectionID
	}
	if h.proof != "" {
		flags |= flagProof
	}
	dst = binary.AppendUvarint(append(dst, recordVersion, flags), uint64(h.began.UnixMilli()))
	dst = append(binary.AppendVarint(dst, h.newestBegun.UnixMilli()-h.began.UnixMilli()), h.length)
	for _, w := range h.wakeUps[:h.length] {
		dst = append(dst, w.full<<4|w.resumed)
	}
	if h.proof != "" {
		dst = append(binary.AppendUvarint(dst, uint64(len(h.proof))), h.proof...)
	}
	return dst
}

// Parse decodes what Append wrote. With ErrRecord, it returns an empty History.
func Parse(record []byte) (History, error) {
	f := wire.NewFields(record)
	version, flags := f.Byte(), f.Byte()
	began, newest := int64(f.Uvarint()), f.Varint()
	h := History{
		began: time.UnixMilli(began), newestBegun: time.UnixMilli(began + newest),
		length: f.Byte(), hasConnectionID: flags&flagConnectionID != 0,
	}
	counts := f.Cut(int(h.length))
	if flags&flagProof != 0 {
		h.proof = string(f.Bytes())
	}
	if f.Err() != nil || version != recordVersion || flags&^knownFlags != 0 || h.length == 0 || h.length > MaxWakeUps {
		return History{}, ErrRecord
	}
	for i, b := range counts {
		h.wakeUps[i] = wakeUp{full: b >> 4, resumed: b & maxPerWakeUp}
	}
	return h, nil
}
