package changelog

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Cursor is a position in the change log of one tenant in one shard. It identifies a change, and is
// also the position of a reader that has consumed that change and all earlier ones.
type Cursor struct {
	// Number is the row number: the time of the row's commit in Unix microseconds, or the previous
	// row's number plus one if that is larger. Because numbers are based on time, they do not repeat
	// after a restore.
	Number uint64
	// Place is the index of the change within the row, starting at 1. The value 0 is the position
	// before the first change.
	Place uint16
}

// Compare returns -1, 0 or +1 depending on whether c comes before, at or after d in the log.
func (c Cursor) Compare(d Cursor) int {
	return cmp.Or(cmp.Compare(c.Number, d.Number), cmp.Compare(c.Place, d.Place))
}

// ID returns the unique ID of the change at the cursor in the given shard. IDs have a fixed width, so
// sorting the IDs of one shard as text gives the order of the log.
func (c Cursor) ID(shard ids.Shard) string {
	return fmt.Sprintf("%04d-%016d-%05d", shard, c.Number, c.Place)
}

// Behind returns the change log position just after the last change in the row with the given number. It is
// the cursor of a reader that has consumed that whole row, and never identifies a change itself.
func Behind(number uint64) Cursor { return Cursor{number, math.MaxUint16} }

// skipPlace is the Place of a cursor from SkippedTo. No row has that many changes.
const skipPlace = math.MaxUint16 - 1

// SkippedTo is like Behind for a reader that has been moved past changes which it has not delivered. The next entry that
// such a reader gets is a gap.
func SkippedTo(number uint64) Cursor { return Cursor{number, skipPlace} }

// HasSkipped reports whether the cursor comes from SkippedTo.
func (c Cursor) HasSkipped() bool { return c.Place == skipPlace }

// Append appends the binary encoding of the cursor to dst, as used in stored records and in calls
// between nodes.
func (c Cursor) Append(dst []byte) []byte {
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint64(dst, c.Number), c.Place)
}

// ReadCursor decodes a Cursor that Cursor.Append encoded. Errors are recorded in f.
func ReadCursor(f *wire.Fields) Cursor { return Cursor{f.Uint64(), f.Uint16()} }
