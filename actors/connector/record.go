package connector

import (
	"encoding/binary"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// ErrRecord is returned for stored bytes that are no job.
var ErrRecord = errors.New("malformed record")

const recordVersion = 1

// These bits of the stored kind hold Job.Consent.
const (
	reinstateBit        = 0x80
	keepBootstrapKeyBit = 0x40
)

// Append appends the stored form (docs/formats/connector.md).
func (j *Job) Append(dst []byte) []byte {
	kind := byte(j.Kind)
	if j.Consent.Reinstate {
		kind |= reinstateBit
	}
	if j.Consent.KeepBootstrapKey {
		kind |= keepBootstrapKeyBit
	}
	dst = append(dst, recordVersion, kind, byte(j.Form), byte(j.State))
	dst = wire.AppendText(wire.AppendText(dst, j.Tenant), j.File)
	for _, n := range [...]uint64{j.Size, uint64(j.Pieces), uint64(j.Command), j.Done, j.Read, uint64(j.Results)} {
		dst = binary.AppendUvarint(dst, n)
	}
	dst = wire.AppendText(dst, string(j.Cursor))
	counts := j.Counts[:Updated] // the short form, which the first release also wrote
	if j.Counts[Updated] > 0 || j.Differing > 0 {
		counts = append(j.Counts[:], j.Differing)
	}
	dst = binary.AppendUvarint(dst, uint64(len(counts)))
	for _, n := range counts {
		dst = binary.AppendUvarint(dst, n)
	}
	for i := range j.Faults {
		o := &j.Faults[i]
		dst = binary.AppendUvarint(dst, uint64(o.Line))
		dst = wire.AppendText(wire.AppendText(wire.AppendText(dst, o.Name), o.Column), o.Reason)
	}
	return dst
}

// ParseJob reads what Append wrote.
func ParseJob(b []byte) (*Job, error) {
	f := wire.NewFields(b)
	if f.Byte() != recordVersion {
		return nil, ErrRecord
	}
	kind := f.Byte()
	j := &Job{Kind: Kind(kind &^ (reinstateBit | keepBootstrapKeyBit)), Form: Form(f.Byte()), State: State(f.Byte()), Tenant: f.Text(), File: f.Text()}
	j.Consent.Reinstate = kind&reinstateBit != 0
	j.Consent.KeepBootstrapKey = kind&keepBootstrapKeyBit != 0
	j.Size, j.Pieces, j.Command = f.Uvarint(), uint32(f.Uvarint()), uint32(f.Uvarint())
	j.Done, j.Read, j.Results = f.Uvarint(), f.Uvarint(), uint32(f.Uvarint())
	if cursor := f.Bytes(); len(cursor) > 0 {
		j.Cursor = append([]byte(nil), cursor...)
	}
	counts := f.Uvarint()
	var all [results + 1]uint64
	if counts > uint64(len(all)) {
		return nil, ErrRecord
	}
	for r := range counts {
		all[r] = f.Uvarint()
	}
	j.Counts, j.Differing = [results]uint64(all[:]), all[results]
	for f.Len() > 0 {
		j.Faults = append(j.Faults, Outcome{Line: int(f.Uvarint()), Name: f.Text(), Result: Fault, Column: f.Text(), Reason: f.Text()})
	}
	if f.Err() != nil || len(j.Faults) > MaxFaults || j.State < Receiving || j.State > Ended {
		return nil, ErrRecord
	}
	return j, nil
}

// The pieces of a job lie in their order: first those of its file, which are sealed
// since it has keys, then those of the results.
const (
	filePiece   = 0
	resultPiece = 1
)

// PieceSize is that of a piece of a file, bytes in clear; the last one may be smaller.
const PieceSize = 256 << 10

// FileKey is the key of a piece of a job's file (wire.ClassPiece), from 0.
func FileKey(op ids.Operation, n uint32) []byte { return pieceKey(op, filePiece, n) }

// ResultKey is that of a piece of its results, from 0.
func ResultKey(op ids.Operation, n uint32) []byte { return pieceKey(op, resultPiece, n) }

func pieceKey(op ids.Operation, kind byte, n uint32) []byte {
	return binary.BigEndian.AppendUint32(append(op.Append(make([]byte, 0, 13)), kind), n)
}
