package changelog

import (
	"bytes"
	"cmp"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Log gives access to the committed change log of one tenant in one shard. The first row of a log is
// called its floor. Trimming deletes only the rows before the new floor, so a log is never empty once
// it has been started.
type Log struct {
	State  wire.Reader
	Shard  ids.Shard
	Tenant string // the tenant's name as it appears in stored records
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

// find returns the first row with a number in [from, to), or the last such row if reverse is true. The
// row is returned without its changes, and its Number is 0 if the range is empty.
func (l Log) find(from, to uint64, reverse bool) (row Row, err error) {
	err = l.scan(from, to, reverse, func(r *Row) bool {
		row = *r
		row.changes = nil
		return false
	})
	return row, err
}

// After returns the first row whose number is greater than the given number, without its changes.
// After(0) returns the first row of the log. The row's Number is 0 if there is no such row.
func (l Log) After(number uint64) (Row, error) { return l.find(number+1, math.MaxUint64, false) }

// Before returns the last row whose number is less than the given number, without its changes. The
// row's Number is 0 if there is no such row.
func (l Log) Before(number uint64) (Row, error) { return l.find(0, number, true) }

// Last returns the last row of the log, without its changes. The row's Number is 0 if the log has not
// been started.
func (l Log) Last() (Row, error) { return l.Before(math.MaxUint64) }

// Seek returns a cursor for reading the change log from the row with the given number on. If the log does not
// reach back that far, the first entry read from the cursor is a gap, which signals missing changes.
func (l Log) Seek(number uint64) (Cursor, error) {
	row, err := l.Before(number)
	if row.Number == 0 {
		return Cursor{Number: number - 1}, err
	}
	return Behind(row.Number), err
}

// Delete adds the deletion of all rows of the log to the batch.
func (l Log) Delete(b *wire.Batch) { deleteTenant(b, wire.ClassChange, l.Tenant) }

// Tenants returns the tenants that have a change log in the given shard.
func Tenants(s wire.Reader, shard ids.Shard) (tenants []string, err error) {
	var from []byte
	for found := true; found; {
		found = false
		err = s.Scan(shard, wire.ClassChange, from, nil, false, func(key, _ []byte) bool {
			tenant, _, _ := bytes.Cut(key, []byte{0})
			tenants = append(tenants, string(tenant))
			found = true
			return false
		})
		if found {
			from = wire.PrefixEnd(prefix(tenants[len(tenants)-1]))
		}
		if err != nil {
			return tenants, err
		}
	}
	return tenants, nil
}
