package listing

import (
	"maps"
	"sync"
	"time"
)

const (
	// freshUpTo is the number of items up to which each question counts anew.
	freshUpTo = 10_000
	// A count is kept for keptPerItem for each item, and for keptAtMost.
	keptPerItem = 200 * time.Microsecond
	keptAtMost  = 30 * time.Second
	// maxCounts bounds the counts that are kept.
	maxCounts = 64
)

// Counts caches the results of counting long lists, so that many open pages cost what one
// costs. The zero value is ready; its methods may be called concurrently.
type Counts[T any] struct {
	mu   sync.Mutex
	kept map[string]counted[T]
}

type counted[T any] struct {
	result T
	until  time.Time
}

// Get returns a result that is recent enough. The caller must not change it.
func (c *Counts[T]) Get(key string) (result T, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.kept[key]; time.Now().Before(k.until) {
		return k.result, true
	}
	return result, false
}

// Put offers the result of counting so many items.
func (c *Counts[T]) Put(key string, result T, items int64) {
	if items <= freshUpTo {
		return
	}
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.kept, func(_ string, k counted[T]) bool { return now.After(k.until) })
	if c.kept == nil {
		c.kept = map[string]counted[T]{}
	}
	if len(c.kept) < maxCounts {
		c.kept[key] = counted[T]{result, now.Add(min(time.Duration(items)*keptPerItem, keptAtMost))}
	}
}

// Forget drops a result that a change has made wrong.
func (c *Counts[T]) Forget(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.kept, key)
}
