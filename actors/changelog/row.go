package changelog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/wire"
)

// version is the format version, which is the first byte of each row and of each reader's record.
const version = 1

// MaxRow is the maximum total size of the changes in one row, in bytes. A single change that is larger
// gets a row of its own.
const MaxRow = 64 << 10

// Cause is the reason why changes are missing from a log. The numeric values are stored, so they must
// not change.
type Cause uint8

// The reasons for a gap in the log.
const (
	Trimmed   Cause = iota + 1 // the changes were too old, or the log was too large
	NotLogged                  // no reader wanted changes of that kind at the time
	DiskFull                   // a full store committed deletions without their log rows
	Restored                   // the data was restored from a backup, which does not contain the log
	Undated                    // never stored: a reader with a selection cannot tell what the device was at the time
	Skipped                    // never stored: the reader was moved past changes that it had not delivered
)

func (c Cause) String() string {
	if c < Trimmed || c > Skipped {
		return "unknown"
	}
	return [...]string{"trimmed", "notLogged", "diskFull", "restored", "undated", "skipped"}[c-1]
}

// Gap tells readers of a change log that changes may be missing. The field Kinds says which kinds of changes
// are affected. The missing range begins at the row number in the field Since, which is 0 if unknown, and
// ends at the gap's own position in the log. The zero value means that there is no gap.
type Gap struct {
	Kinds Kinds
	Cause Cause
	Since uint64
}

func (g Gap) append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(g.Kinds))
	if g.Kinds == 0 {
		return dst
	}
	return binary.AppendUvarint(append(dst, byte(g.Cause)), g.Since)
}

func readGap(f *wire.Fields) Gap {
	if kinds := Kinds(f.Uvarint()); kinds != 0 {
		return Gap{kinds, Cause(f.Byte()), f.Uvarint()}
	}
	return Gap{}
}

// Row is one stored record of a change log. It holds either changes of one tenant from one commit, or a [Gap]
// that marks missing changes.
type Row struct {
	Number  uint64
	Total   uint64 // the approximate bytes ever written to the log, including this row
	Kinds   Kinds  // the kinds of the changes in the row
	Gap     Gap
	changes []byte
}

// rowOverhead is the approximate size of a row's key and header, in bytes. It is added to the size of
// the row's changes.
const rowOverhead = 32

func (r *Row) size() uint64 { return rowOverhead + uint64(len(r.changes)) }

func (r *Row) append(dst []byte) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(append(dst, version), r.Total), uint64(r.Kinds))
	return append(r.Gap.append(dst), r.changes...)
}

// parseRow decodes a stored row. The result aliases value.
func parseRow(key, value []byte) (Row, error) {
	_, number, ok := cutKey(key)
	f := wire.NewFields(value)
	ok = ok && f.Byte() == version
	r := Row{number, f.Uvarint(), Kinds(f.Uvarint()), readGap(&f), f.Rest()}
	if !ok || f.Err() != nil {
		return Row{}, fmt.Errorf("cannot decode row %x: %w", key, wire.ErrFields)
	}
	return r, nil
}

// NumberAt converts the time t to a row number of the change log. Row numbers are Unix times in microseconds,
// and are at least 1.
func NumberAt(t time.Time) uint64 { return uint64(max(t.UnixMicro(), 1)) }

// TimeOf returns the time at which the row with the given number was created.
func TimeOf(number uint64) time.Time { return time.UnixMicro(int64(number)) }

// prefix returns the prefix of all of a tenant's keys in the storage classes of the change log.
//
// In wire.ClassChange, the bare prefix is also the key of the log's voucher, an empty record whose presence
// means that no loss is waiting to be reported. The voucher is deleted when a full store forces changes to be
// dropped, and is written again when that gap has been logged. The loss is recorded by a deletion because a
// full store accepts no other write.
func prefix(tenant string) []byte {
	return append(append(make([]byte, 0, len(tenant)+9), tenant...), 0)
}

// recordKey returns the storage key of the tenant's row with the number n, or of the tenant's reader
// with the ID n.
func recordKey(tenant string, n uint64) []byte {
	return binary.BigEndian.AppendUint64(prefix(tenant), n)
}

// cutKey splits a key made by recordKey into the tenant and the number. ok is false if the key has a
// different form.
func cutKey(key []byte) (tenant []byte, n uint64, ok bool) {
	tenant, rest, _ := bytes.Cut(key, []byte{0})
	if len(rest) != 8 {
		return tenant, 0, false
	}
	return tenant, binary.BigEndian.Uint64(rest), true
}

// deleteTenant deletes all records of a tenant in a class.
func deleteTenant(b *wire.Batch, class wire.Class, tenant string) {
	b.DeleteRange(class, prefix(tenant), wire.PrefixEnd(prefix(tenant)))
}

// DeleteTenant adds the deletion of a tenant's change log, its readers and their dead letters to the
// batch.
func DeleteTenant(b *wire.Batch, tenant string) {
	for _, class := range []wire.Class{wire.ClassChange, wire.ClassReader, wire.ClassDeadLetter} {
		deleteTenant(b, class, tenant)
	}
}
