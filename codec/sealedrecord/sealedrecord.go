// Package sealedrecord frames a stored record whose secrets are redacted, together with their encrypted originals. Code
// that needs no secret skips the encrypted part, and therefore needs no seal key. The frame exists from format level 8 on.
package sealedrecord

import "dormouse/codec/wire"

// marker is the first byte of a frame. No record that can be framed has it as its version.
const marker = 0xff

// AppendHead appends the start of a frame, which the redacted record must follow. It appends nothing if sealed is empty.
func AppendHead(dst, sealed []byte) []byte {
	if len(sealed) == 0 {
		return dst
	}
	return wire.AppendText(append(dst, marker), string(sealed))
}

// Cut splits a stored value into its encrypted part and its record. A value without a valid frame is returned whole, as
// the record.
func Cut(value []byte) (sealed, record []byte) {
	if len(value) == 0 || value[0] != marker {
		return nil, value
	}
	f := wire.NewFields(value[1:])
	text := f.Text()
	record = f.Rest()
	if f.Err() != nil {
		return nil, value
	}
	return []byte(text), record
}
