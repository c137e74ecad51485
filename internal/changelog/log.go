package changelog

import (
	"bytes"
	"cmp"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Log is the committed rows of one tenant in one shard. Its first row is the floor: a trim
// deletes only what lies before it, so a log that has begun is never empty.
type Log struct {
	State  State
	Shard  ids.Shard
	Tenant string // as named in records
}

// scan calls f for the rows with numbers in [from, to), until f returns false. The changes of a
// row are valid only during the call.
func (l Log) scan(from, to uint64, reverse bool, f func(*Row) bool) (err error) {
	var r Row
	scanErr := l.State.Scan(l.Shard, wire.ClassChange, recordKey(l.Tenant, from), recordKey(l.Tenant, to), reverse, func(key, value []byte) bool {
		r, err = parseRow(key, value)
		return err == nil && f(&r)
	})
	return cmp.Or(scanErr, err)
}

// find returns the first row of a scan, without its changes. Its Number is 0 if there is none.
func (l Log) find(from, to uint64, reverse bool) (row Row, err error) {
	err = l.scan(from, to, reverse, func(r *Row) bool {
		row, row.changes = *r, nil
		return false
	})
	return row, err
}

// After returns the first row behind a number; After(0) is the floor. The row's Number is 0 if
// there is none.
func (l Log) After(number uint64) (Row, error) { return l.find(number+1, math.MaxUint64, false) }

// Before returns the last row before a number. The row's Number is 0 if there is none.
func (l Log) Before(number uint64) (Row, error) { return l.find(0, number, true) }

// Last returns the last row. Its Number is 0 if the log has not begun.
func (l Log) Last() (Row, error) { return l.Before(math.MaxUint64) }

// Seek returns the cursor of a reader who is to get the rows from a number on. If the log does not
// reach back so far, reading from that cursor gives a gap.
func (l Log) Seek(number uint64) (Cursor, error) {
	row, err := l.Before(number)
	if row.Number == 0 {
		return Cursor{Number: number - 1}, err
	}
	return Behind(row.Number), err
}

// Delete deletes all rows.
func (l Log) Delete(b *wire.Batch) { deleteTenant(b, wire.ClassChange, l.Tenant) }

// Tenants returns the tenants that have rows in a shard.
func Tenants(s State, shard ids.Shard) (tenants []string, err error) {
	var from []byte
	for found := true; found && err == nil; {
		found = false
		err = s.Scan(shard, wire.ClassChange, from, nil, false, func(key, _ []byte) bool {
			tenant, _, _ := bytes.Cut(key, []byte{0})
			tenants, found = append(tenants, string(tenant)), true
			return false
		})
		if found {
			from = wire.PrefixEnd(prefix(tenants[len(tenants)-1]))
		}
	}
	return tenants, err
}
