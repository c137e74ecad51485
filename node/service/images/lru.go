package images

import (
	"container/list"
	"sync"
)

// piece is the key of the firmware image caches. It identifies one section of an image: a page in the memory
// cache, or a larger chunk (a part) in the disk cache.
type piece struct {
	ref    string
	number int64
}

// lru is a cache of image pieces that evicts the least recently used entry when it is full. It is safe
// for concurrent use.
type lru[V any] struct {
	most int

	mu    sync.Mutex // guards the fields below
	index map[piece]*list.Element
	order list.List // elements are *entry[V], most recently used first
}

type entry[V any] struct {
	key   piece
	value V
}

func newLRU[V any](most int) *lru[V] { return &lru[V]{most: most, index: map[piece]*list.Element{}} }

func (l *lru[V]) get(key piece) (value V, found bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.index[key]
	if e == nil {
		return value, false
	}
	l.order.MoveToFront(e)
	return e.Value.(*entry[V]).value, true
}

// put adds or replaces the value for key. If another entry had to be evicted, put returns that entry's
// key and true.
func (l *lru[V]) put(key piece, value V) (evicted piece, full bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.index[key]; e != nil {
		l.order.Remove(e)
	}
	l.index[key] = l.order.PushFront(&entry[V]{key, value})
	if len(l.index) <= l.most {
		return piece{}, false
	}
	evicted = l.order.Remove(l.order.Back()).(*entry[V]).key
	delete(l.index, evicted)
	return evicted, true
}
