package changelog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// State reads what is committed. Keys are without class and shard.
type State interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// version is the first byte of a row and of a reader's record.
const version = 1

// MaxRow bounds the bytes of the changes in a row. A larger change has a row of its own.
const MaxRow = 64 << 10

// Cause says why changes are missing. The numbers are stored.
type Cause uint8

// The causes.
const (
	Trimmed   Cause = iota + 1 // they were too old, or the log was too large
	NotLogged                  // nobody read their kind at that time
	DiskFull                   // a full store took deletions without their rows
	Restored                   // a backup holds no log
)

func (c Cause) String() string {
	if c < Trimmed || c > Restored {
		return "unknown"
	}
	return [...]string{"trimmed", "notLogged", "diskFull", "restored"}[c-1]
}

// Gap says that changes of some kinds may be missing, from the number Since up to the gap's own
// place in the log. Since is 0 if it is unknown. The zero Gap is none.
type Gap struct {
	Kinds Kinds
	Cause Cause
	Since uint64
}

func (g Gap) append(dst []byte) []byte {
	if dst = binary.AppendUvarint(dst, uint64(g.Kinds)); g.Kinds == 0 {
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

// Row is the changes of one tenant in one commit, or the announcement of a gap.
type Row struct {
	Number  uint64
	Total   uint64 // about how many bytes the log has had, this row included
	Kinds   Kinds  // of its changes
	Gap     Gap
	changes []byte
}

// rowOverhead is what a row counts beside its changes: about its key and its header.
const rowOverhead = 32

func (r *Row) size() uint64 { return rowOverhead + uint64(len(r.changes)) }

func (r *Row) append(dst []byte) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(append(dst, version), r.Total), uint64(r.Kinds))
	return append(r.Gap.append(dst), r.changes...)
}

// parseRow reads a row, which aliases value.
func parseRow(key, value []byte) (Row, error) {
	_, number, ok := cutKey(key)
	f := wire.NewFields(value)
	ok = ok && f.Byte() == version
	r := Row{number, f.Uvarint(), Kinds(f.Uvarint()), readGap(&f), f.Rest()}
	if !ok || f.Err() != nil {
		return Row{}, fmt.Errorf("changelog: row %x: %w", key, wire.ErrFields)
	}
	return r, nil
}

// NumberAt is the number of a row that is made at a time.
func NumberAt(t time.Time) uint64 { return uint64(max(t.UnixMicro(), 1)) }

// TimeOf is when the row with a number was made.
func TimeOf(number uint64) time.Time { return time.UnixMicro(int64(number)) }

// prefix begins all keys of a tenant in the classes of the log. In wire.ClassChange it is also the
// key of the log's voucher: an empty record whose absence says that a loss is not announced yet.
// A full store takes only deletions, so nothing else could record the loss.
func prefix(tenant string) []byte {
	return append(append(make([]byte, 0, len(tenant)+9), tenant...), 0)
}

// recordKey is the key of a row by its number, or of a reader by its ID.
func recordKey(tenant string, n uint64) []byte {
	return binary.BigEndian.AppendUint64(prefix(tenant), n)
}

// cutKey splits what recordKey made.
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

// DeleteTenant deletes the log of a tenant, its readers and their dead letters.
func DeleteTenant(b *wire.Batch, tenant string) {
	for _, class := range []wire.Class{wire.ClassChange, wire.ClassReader, wire.ClassDeadLetter} {
		deleteTenant(b, class, tenant)
	}
}
