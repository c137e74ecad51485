package listing

import (
	"maps"
	"strings"
	"sync"
	"time"
)

const (
	// maxUncachedItems is the largest list size whose count is not cached. Such lists are counted again for
	// every request.
	maxUncachedItems = 10_000
	// keptPerItem is how long the count of a list is cached for each item in the list, so that longer lists
	// are recounted less often. The total time is limited to keptAtMost.
	keptPerItem = 200 * time.Microsecond
	keptAtMost  = 30 * time.Second
	// maxCounts is the maximum number of cached counts.
	maxCounts = 64
)

// Counts caches the results of counting long lists, so that many open web pages cause no more load than
// one page. The zero value is ready to use, and the methods are safe for concurrent use.
type Counts[T any] struct {
	mu   sync.Mutex
	kept map[string]counted[T]
}

type counted[T any] struct {
	result T
	until  time.Time
}

// Get returns the cached result for key. found is false if there is no result or it has expired. The
// caller must not modify the result.
func (c *Counts[T]) Get(key string) (result T, found bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if k := c.kept[key]; time.Now().Before(k.until) {
		return k.result, true
	}
	return result, false
}

// Put caches the result of counting a list with the given number of items. Longer lists are cached for
// longer. Put does nothing if the list is short or the cache is full.
func (c *Counts[T]) Put(key string, result T, items int64) {
	if items <= maxUncachedItems {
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

// Forget removes the cached result for key. Call it after a change that invalidates the count.
func (c *Counts[T]) Forget(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.kept, key)
}

// ForgetPrefix removes the cached results for all keys that begin with prefix.
func (c *Counts[T]) ForgetPrefix(prefix string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.kept, func(key string, _ counted[T]) bool { return strings.HasPrefix(key, prefix) })
}
