package client

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/wire"
)

// ErrRecord is returned for stored bytes that are no record of a bootstrap.
var ErrRecord = errors.New("malformed record of a bootstrap")

// record is what is durable of a client's bootstrap (wire.ClassBootstrap).
type record struct {
	Timer  int64     // Unix milliseconds of the durable timer, 0 for none
	Events uint64    // lifecycle events so far
	Sign   wire.Sign // of the signpost that is ours, zero for none

	// Of the DTLS session, where there is one.
	Heard  time.Time // the newest record of the device
	Serial uint64    // of the registration (endpoint.Provision) that it was made with
	State  []byte    // session.AppendState, nil: there is no session
	Secret []byte    // session.AppendSecret, sealed

	Session []byte // record of bootstrap.Session, empty where none began
}

const recordVersion = 1

// Flags of the record.
const (
	recordSigned byte = 1 << iota
	recordSecure
	recordFlags = 1<<iota - 1
)

// append appends the stored form (docs/formats/bootstrap.md).
func (r *record) append(dst []byte) []byte {
	var flags byte
	if r.Sign != (wire.Sign{}) {
		flags |= recordSigned
	}
	if r.State != nil {
		flags |= recordSecure
	}
	dst = binary.AppendVarint(append(dst, recordVersion, flags), r.Timer)
	dst = binary.AppendUvarint(dst, r.Events)
	if flags&recordSigned != 0 {
		dst = append(dst, byte(r.Sign.Class))
		dst = wire.AppendText(dst, string(r.Sign.Key()))
	}
	if flags&recordSecure != 0 {
		dst = binary.AppendUvarint(wire.AppendTime(dst, r.Heard), r.Serial)
		dst = wire.AppendText(wire.AppendText(dst, string(r.State)), string(r.Secret))
	}
	return append(dst, r.Session...)
}

// parseRecord reads what append wrote. Slices alias b.
func parseRecord(b []byte) (r record, err error) {
	f := wire.NewFields(b)
	version, flags := f.Byte(), f.Byte()
	r.Timer, r.Events = f.Varint(), f.Uvarint()
	if flags&recordSigned != 0 {
		class := wire.Class(f.Byte())
		if r.Sign, err = wire.ParseSign(class, f.Bytes()); err != nil {
			return record{}, ErrRecord
		}
	}
	if flags&recordSecure != 0 {
		r.Heard, r.Serial = f.Time(), f.Uvarint()
		r.State, r.Secret = f.Bytes(), f.Bytes()
	}
	r.Session = f.Rest()
	if f.Err() != nil || version != recordVersion || flags&^byte(recordFlags) != 0 {
		return record{}, ErrRecord
	}
	return r, nil
}

// WithoutSession is a stored record without its DTLS session; changed says that it had one.
func WithoutSession(stored []byte) (without []byte, changed bool, err error) {
	r, err := parseRecord(stored)
	if err != nil || r.State == nil {
		return stored, false, err
	}
	r.State = nil
	return r.append(nil), true, nil
}
