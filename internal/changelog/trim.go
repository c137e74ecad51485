package changelog

import (
	"cmp"
	"math"
	"slices"
	"time"

	"dormouse/codec/wire"
)

// Extent is where a log begins and ends.
type Extent struct{ Floor, Last Row }

// Extent reads the first and the last row. Their numbers are 0 if the log has not begun.
func (l Log) Extent() (Extent, error) {
	floor, floorErr := l.After(0)
	last, err := l.Last()
	return Extent{floor, last}, cmp.Or(floorErr, err)
}

// Bytes is the size of the rows behind the floor.
func (e Extent) Bytes() uint64 { return e.Last.Total - min(e.Floor.Total, e.Last.Total) }

// Keep says how long rows stay.
type Keep struct {
	Read   time.Duration // when all readers have had them
	Unread time.Duration
}

// TrimByAge returns the extent that is left without the rows that are too old. Readers with a
// lease hold no rows back: they follow live, and need not save their cursors.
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

// TrimToSize returns the longest end of an extent that has at most so many bytes.
func (l Log) TrimToSize(e Extent, bytes uint64) (Extent, error) {
	if e.Bytes() <= bytes {
		return e, nil
	}
	// Bisect the numbers: a floor up to low leaves too much, and no row lies between high and e.Floor.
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
			e.Floor, high = row, middle
		default:
			low = row.Number
		}
	}
	return e, nil
}

// DeleteBefore deletes the rows from an old floor up to a new one, which stays.
func (l Log) DeleteBefore(b *wire.Batch, old, floor uint64) {
	if old < floor {
		b.DeleteRange(wire.ClassChange, recordKey(l.Tenant, old), recordKey(l.Tenant, floor))
	}
}

// Share returns how many bytes each log may keep so that all fit into a budget. Logs below that
// size lose nothing, so the largest gives way first.
func Share(sizes []uint64, budget uint64) uint64 {
	for i, size := range slices.Sorted(slices.Values(sizes)) {
		if share := budget / uint64(len(sizes)-i); size > share {
			return share
		}
		budget -= size
	}
	return math.MaxUint64
}
