package changelog

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dormouse/codec/wire"
)

// Extent describes the range of a change log by its first row (the field Floor) and its last row.
type Extent struct{ Floor, Last Row }

// Extent returns the first and the last row of the log. Their numbers are 0 if the log has not been
// started.
func (l Log) Extent() (Extent, error) {
	floor, floorErr := l.After(0)
	last, err := l.Last()
	return Extent{floor, last}, cmp.Or(floorErr, err)
}

// Bytes returns the approximate total size of the log's rows, excluding the first row.
func (e Extent) Bytes() uint64 { return e.Last.Total - min(e.Floor.Total, e.Last.Total) }

// Keep specifies how long the rows of a change log are retained.
type Keep struct {
	Read   time.Duration // the retention of rows that all readers have consumed
	Unread time.Duration
}

// TrimByAge computes which part of the change log range e remains after removing the rows that have exceeded
// their retention. It does not delete anything.
//
// Temporary readers (those with a lease) never cause a row to be kept longer, because they follow the log
// live and need not save their cursors.
func (l Log) TrimByAge(e Extent, now time.Time, k Keep, readers []Place) (Extent, error) {
	upTo := NumberAt(now.Add(-k.Read))
	for i := range readers {
		if readers[i].Lease.IsZero() {
			upTo = min(upTo, readers[i].Cursor.Number)
		}
	}
	upTo = min(max(upTo, NumberAt(now.Add(-k.Unread))), e.Last.Number)
	floor, err := l.Before(upTo + 1)
	if floor.Number > e.Floor.Number {
		e.Floor = floor
	}
	return e, err
}

// TrimToSize computes the newest part of the change log range e that fits into the given number of bytes. It
// does not delete anything.
func (l Log) TrimToSize(e Extent, bytes uint64) (Extent, error) {
	if e.Bytes() <= bytes {
		return e, nil
	}
	// Binary search over the row numbers. Invariant: a floor at or below low leaves too many bytes, and
	// there is no row between high and e.Floor.
	low, high := e.Floor.Number, e.Last.Number
	for e.Floor = e.Last; high-low > 1; {
		middle := low + (high-low)/2
		row, err := l.After(middle - 1)
		switch {
		case err != nil:
			return e, err
		case row.Number == 0 || row.Number >= high:
			high = middle
		case (Extent{row, e.Last}).Bytes() <= bytes:
			e.Floor = row
			high = middle
		default:
			low = row.Number
		}
	}
	return e, nil
}

// DeleteBefore trims the change log by adding to the batch the deletion of the rows with numbers in [old,
// floor). The row with the number floor becomes the log's first row.
func (l Log) DeleteBefore(b *wire.Batch, old, floor uint64) {
	if old < floor {
		b.DeleteRange(wire.ClassChange, recordKey(l.Tenant, old), recordKey(l.Tenant, floor))
	}
}

// Share returns the size limit for each log such that logs of the given sizes together fit into budget.
// Logs below the limit lose nothing, so the largest logs are trimmed first. It returns math.MaxUint64
// if all logs already fit.
func Share(sizes []uint64, budget uint64) uint64 {
	for i, size := range slices.Sorted(slices.Values(sizes)) {
		if share := budget / uint64(len(sizes)-i); size > share {
			return share
		}
		budget -= size
	}
	return math.MaxUint64
}
