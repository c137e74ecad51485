package searchindex

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// cell is the value that a column has for one managed object.
type cell[T any] struct {
	id    ids.Object
	value T
}

func findCell[T any](cells []cell[T], id ids.Object) (at int, found bool) {
	return slices.BinarySearchFunc(cells, id, func(c cell[T], id ids.Object) int { return cmp.Compare(c.id, id) })
}

// column holds a value for each of some managed objects of a shard, and notes which of their records are written. After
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

// current returns the cells as of all commits before the call. It calls readAll if the column is new, and otherwise
// readOne for each changed object, in ascending order. The caller must have exclusive access to the slot.
func (c *column[T]) current(readAll func() ([]cell[T], error), readOne func(ids.Object) (T, bool, error)) (cells []cell[T], err error) {
	c.mu.Lock()
	changed := c.changed
	c.changed = nil
	isFollowed := c.followed.Swap(true)
	c.mu.Unlock()
	if !isFollowed {
		c.cells, err = readAll()
	} else if len(changed) > 0 {
		c.cells, err = renewedCells(c.cells, changed, readOne)
	}
	if err != nil {
		c.drop()
	}
	return c.cells, err
}

// renewedCells returns a copy of the cells in which those of the changed objects have been read again.
func renewedCells[T any](old []cell[T], changed []ids.Object, read func(ids.Object) (T, bool, error)) ([]cell[T], error) {
	slices.Sort(changed)
	changed = slices.Compact(changed)
	cells := make([]cell[T], 0, len(old)+len(changed))
	for _, id := range changed {
		at, wasThere := findCell(old, id)
		cells = append(cells, old[:at]...)
		old = old[at:]
		if wasThere {
			old = old[1:]
		}
		value, isThere, err := read(id)
		if err != nil {
			return nil, err
		}
		if isThere {
			cells = append(cells, cell[T]{id, value})
		}
	}
	return append(cells, old...), nil
}
