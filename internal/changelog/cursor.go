package changelog

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Cursor is a position in the log of one tenant in one shard: that of a change, and of a reader
// who has had this change and all before it.
type Cursor struct {
	// Number is that of the row: the time of its commit in Unix microseconds, or one more than
	// the row before it. So numbers do not repeat after a restore.
	Number uint64
	// Place counts the changes of the row from 1. The place 0 is before the first.
	Place uint16
}

// Compare orders cursors as the log does.
func (c Cursor) Compare(d Cursor) int {
	return cmp.Or(cmp.Compare(c.Number, d.Number), cmp.Compare(c.Place, d.Place))
}

// ID names the change at the cursor. IDs have a fixed width, so those of one shard sort as text
// in the order of the log.
func (c Cursor) ID(shard ids.Shard) string {
	return fmt.Sprintf("%04d-%016d-%05d", shard, c.Number, c.Place)
}

// Behind is the cursor of a reader who has had all of a row. No change has its place.
func Behind(number uint64) Cursor { return Cursor{number, math.MaxUint16} }

// Append appends the cursor as records and calls hold it.
func (c Cursor) Append(dst []byte) []byte {
	return binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint64(dst, c.Number), c.Place)
}

// ReadCursor reads what Append wrote.
func ReadCursor(f *wire.Fields) Cursor { return Cursor{f.Uint64(), f.Uint16()} }
