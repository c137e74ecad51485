package system

import (
	"sync"
	"sync/atomic"
)

// Cache holds a value that is derived from stored definitions, such as an index of all tenants' certificates. The value
// is built again after any definition has changed. The zero Cache is empty, and is safe for concurrent use.
type Cache[T any] struct {
	last     atomic.Pointer[cached[T]]
	building sync.Mutex // held while a new value is built
	empty    T          // what Last returns before the first value has been built
}

type cached[T any] struct {
	mark  string // the result of Group.DefinitionsMark before the value was built
	value *T
}

// Last returns the most recent value without reading the store. It points to a zero T if no value has been built yet.
func (c *Cache[T]) Last() *T {
	if last := c.last.Load(); last != nil {
		return last.value
	}
	return &c.empty
}

// Current returns an up-to-date value, which costs one read of the store if no definition has changed. Otherwise it
// calls build. On an error it returns [Cache.Last] together with the error, and the next call tries again.
func (c *Cache[T]) Current(g *Group, build func() (*T, error)) (*T, error) {
	_, isCurrent, err := c.check(g)
	if err != nil || isCurrent {
		return c.Last(), err
	}
	c.building.Lock()
	defer c.building.Unlock()
	mark, isCurrent, err := c.check(g) // another caller may have built the value in the meantime
	if err != nil || isCurrent {
		return c.Last(), err
	}
	value, err := build()
	if err != nil {
		return c.Last(), err
	}
	c.last.Store(&cached[T]{mark, value})
	return value, nil
}

// check returns the present mark of the definitions, and whether the cached value was built at that mark.
func (c *Cache[T]) check(g *Group) (mark string, isCurrent bool, err error) {
	mark, err = g.DefinitionsMark()
	last := c.last.Load()
	return mark, last != nil && last.mark == mark, err
}
