package searchindex

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// cell is a value that a column has for one managed object.
type cell[T any] struct {
	id    ids.Object
	value T
}

func findCell[T any](cells []cell[T], id ids.Object) (at int, found bool) {
	return slices.BinarySearchFunc(cells, id, func(c cell[T], id ids.Object) int { return cmp.Compare(c.id, id) })
}

// column holds values for some managed objects of a shard, and notes which of their records are written. After
// maxChanged writes without a query it stops noting them, so that an unused column costs commits nothing. The next
// query then reads all values again.
type column[T any] struct {
	cells []cell[T] // sorted, and never modified; guarded by slot.work

	followed atomic.Bool // changed has all writes since cells was read
	mu       sync.Mutex  // guards changed, and changes of followed
	changed  []ids.Object
}

// note takes note of a write whose key begins with an object's ID.
func (c *column[T]) note(w *wire.Write) {
	if !c.followed.Load() {
		return
	}
	id, isSingle := endpointOfWrite(w, 0)
	c.mu.Lock()
	defer c.mu.Unlock()
	if !isSingle || len(c.changed) >= maxChanged {
		c.followed.Store(false)
		c.changed = nil
		return
	}
	c.changed = append(c.changed, id.Object())
}

// drop frees the column's memory. The caller must have exclusive access to the slot.
func (c *column[T]) drop() {
	c.cells = nil
	c.mu.Lock()
	defer c.mu.Unlock()
	c.followed.Store(false)
	c.changed = nil
}

// cellReader appends the cells of the objects with keys in [from, to) to dst, in ascending order. A nil key is no limit.
type cellReader[T any] func(dst []cell[T], from, to []byte) ([]cell[T], error)

// cellsPerLookup is the number of cells that a scan reads in the time that it takes to find one object.
const cellsPerLookup = 16

// current returns the cells as of all commits before the call. It reads only the changed objects, unless reading all is
// faster. The caller must have exclusive access to the slot.
func (c *column[T]) current(read cellReader[T]) (cells []cell[T], err error) {
	c.mu.Lock()
	changed := c.changed
	c.changed = nil
	isFollowed := c.followed.Swap(true)
	c.mu.Unlock()
	slices.Sort(changed)
	changed = slices.Compact(changed)
	if !isFollowed || len(changed) > 1+len(c.cells)/cellsPerLookup {
		c.cells, err = read(nil, nil, nil)
	} else if len(changed) > 0 {
		c.cells, err = renewedCells(c.cells, changed, read)
	}
	if err != nil {
		c.drop()
	}
	return c.cells, err
}

// renewedCells returns a copy of the cells in which those of the changed objects, which are sorted, have been read again.
func renewedCells[T any](old []cell[T], changed []ids.Object, read cellReader[T]) (cells []cell[T], err error) {
	cells = make([]cell[T], 0, len(old)+len(changed))
	for _, id := range changed {
		at, _ := findCell(old, id)
		cells = append(cells, old[:at]...)
		for old = old[at:]; len(old) > 0 && old[0].id == id; {
			old = old[1:]
		}
		key := wire.ObjectKey(id)
		cells, err = read(cells, key, wire.PrefixEnd(key))
		if err != nil {
			return nil, err
		}
	}
	return append(cells, old...), nil
}
