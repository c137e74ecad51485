package operations

import (
	"encoding/binary"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
)

// ErrRecord is returned for stored bytes that are no operation.
var ErrRecord = errors.New("malformed record")

// The first byte of a stored operation.
const (
	recordVersion       = 1
	recordVersionSealed = 2 // the record ends with Operation.Encrypted; from format level 8 on
)

const (
	flagRetry byte = 1 << iota
	flagFaults
	flagDelivered
	flagSent
	flagSilence // twice: Attempt.Silences up to 3
	_
	flagCreator
	flagFailureCode

	silences = MaxSilences * flagSilence
)

// Append appends the stored form (docs/formats/operation.md).
func (o *Operation) Append(dst []byte) []byte {
	version := byte(recordVersion)
	if o.Encrypted != "" && !o.Status.Ended() {
		version = recordVersionSealed
	}
	dst = append(dst, version, byte(o.Status), o.flags())
	dst = o.ID.Append(dst)
	dst = o.Endpoint.Append(dst)
	dst = o.Device.Append(dst)
	dst = wire.AppendTime(dst, o.Updated)
	dst = binary.AppendUvarint(dst, uint64(o.Line))
	for _, s := range []string{o.Text, o.Extra, o.Results, o.Failure, o.Output} {
		dst = wire.AppendText(dst, s)
	}
	if !o.Attempt.Sent.IsZero() {
		dst = wire.AppendTime(dst, o.Attempt.Sent)
		dst = binary.BigEndian.AppendUint16(dst, o.Attempt.MessageID)
		dst = binary.BigEndian.AppendUint16(dst, o.Attempt.Count)
		dst = wire.AppendText(dst, o.Attempt.Token)
	}
	if o.Creator != "" {
		dst = wire.AppendText(dst, o.Creator)
	}
	if o.FailureCode != "" {
		dst = wire.AppendText(dst, string(o.FailureCode))
	}
	if version == recordVersionSealed {
		dst = wire.AppendText(dst, o.Encrypted)
	}
	return dst
}

func (o *Operation) flags() (f byte) {
	if o.Retry {
		f |= flagRetry
	}
	if o.Faults {
		f |= flagFaults
	}
	if o.Attempt.Delivered {
		f |= flagDelivered
	}
	if !o.Attempt.Sent.IsZero() {
		f |= flagSent
	}
	if o.Creator != "" {
		f |= flagCreator
	}
	if o.FailureCode != "" {
		f |= flagFailureCode
	}
	return f | byte(min(o.Attempt.Silences, MaxSilences))*flagSilence
}

// Parse reads what Append wrote; it copies what it keeps.
func Parse(b []byte) (*Operation, error) {
	f := wire.NewFields(b)
	version := f.Byte()
	if version != recordVersion && version != recordVersionSealed {
		return nil, ErrRecord
	}
	o := &Operation{Status: Status(f.Byte())}
	flags := f.Byte()
	o.Retry, o.Faults = flags&flagRetry != 0, flags&flagFaults != 0
	o.Attempt.Delivered = flags&flagDelivered != 0
	o.Attempt.Silences = int(flags & silences / flagSilence)
	o.ID, o.Endpoint, o.Device = ids.Operation(f.Uint64()), ids.Endpoint(f.Uint64()), ids.Object(f.Uint64())
	o.Updated = f.Time()
	o.Line = int(f.Uvarint())
	for _, s := range []*string{&o.Text, &o.Extra, &o.Results, &o.Failure, &o.Output} {
		*s = f.Text()
	}
	if flags&flagSent != 0 {
		o.Attempt.Sent = f.Time()
		o.Attempt.MessageID, o.Attempt.Count = f.Uint16(), f.Uint16()
		o.Attempt.Token = f.Text()
	}
	if flags&flagCreator != 0 {
		o.Creator = f.Text()
	}
	if flags&flagFailureCode != 0 {
		o.FailureCode = msgcode.Code(f.Text())
	}
	if version == recordVersionSealed {
		o.Encrypted = f.Text()
	}
	if f.Err() != nil || o.Status < Pending || o.Status > Failed || o.Line < 0 {
		return nil, ErrRecord
	}
	return o, nil
}

// Created is when the operation was submitted.
func (o *Operation) Created() time.Time { return o.ID.Time() }
