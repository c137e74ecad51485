package images

import (
	"container/list"
	"sync"
)

// piece names a part or a page of an image.
type piece struct {
	ref    string
	number int64
}

// lru keeps values for the pieces that were used last. It may be used concurrently.
type lru[V any] struct {
	most int

	mu    sync.Mutex // guards what follows
	index map[piece]*list.Element
	order list.List // of *entry[V], newest first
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

// put adds or replaces a value, and names the piece that had to make room.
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
