package traffic

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/wire"
)

// ErrRecord is returned for bytes that are not the encoding of a HandshakeHistory.
var ErrRecord = errors.New("the record of handshakes is malformed")

const (
	recordVersion         = 1
	flagConnectionID byte = 1
	flagProof        byte = 2
	knownFlags            = flagConnectionID | flagProof
)

// Write adds the HandshakeHistory to a batch, as the record of the endpoint with the given key. An empty history has no
// record.
func (h *HandshakeHistory) Write(b *wire.Batch, key []byte) {
	if h.isEmpty() {
		b.Delete(wire.ClassHandshakes, key)
		return
	}
	b.Put(wire.ClassHandshakes, key, h.Append(nil))
}

func (h *HandshakeHistory) isEmpty() bool { return !h.HasHandshakes() && h.proof == "" }

// Append appends the encoding of the HandshakeHistory, a record of wire.ClassHandshakes, to dst
// (docs/formats/endpoint.md). The history must contain a handshake or a proof.
func (h *HandshakeHistory) Append(dst []byte) []byte {
	var flags byte
	if h.hasConnectionID {
		flags = flagConnectionID
	}
	if h.proof != "" {
		flags |= flagProof
	}
	var began, newest int64
	if h.HasHandshakes() {
		began = h.began.UnixMilli()
		newest = h.newestBegun.UnixMilli()
	}
	dst = binary.AppendUvarint(append(dst, recordVersion, flags), uint64(began))
	dst = append(binary.AppendVarint(dst, newest-began), h.length)
	for _, w := range h.wakeUps[:h.length] {
		dst = append(dst, w.full<<4|w.resumed)
	}
	if h.proof != "" {
		dst = append(binary.AppendUvarint(dst, uint64(len(h.proof))), h.proof...)
	}
	return dst
}

// ParseHandshakeHistory decodes what Append wrote. With ErrRecord, it returns an empty HandshakeHistory.
func ParseHandshakeHistory(record []byte) (HandshakeHistory, error) {
	f := wire.NewFields(record)
	version := f.Byte()
	flags := f.Byte()
	began := int64(f.Uvarint())
	newest := f.Varint()
	h := HandshakeHistory{length: f.Byte(), hasConnectionID: flags&flagConnectionID != 0}
	if h.HasHandshakes() {
		h.began = time.UnixMilli(began)
		h.newestBegun = time.UnixMilli(began + newest)
	}
	counts := f.Cut(int(h.length))
	if flags&flagProof != 0 {
		h.proof = string(f.Bytes())
	}
	if f.Err() != nil || version != recordVersion || flags&^knownFlags != 0 || h.isEmpty() || h.length > MaxWakeUps {
		return HandshakeHistory{}, ErrRecord
	}
	for i, b := range counts {
		h.wakeUps[i] = wakeUp{full: b >> 4, resumed: b & maxPerWakeUp}
	}
	return h, nil
}
