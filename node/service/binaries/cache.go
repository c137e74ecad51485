package binaries

import "sync"

// cached is how many parts a Cache has: 8 MiB.
const cached = 64

// Cache has the parts that were read last: devices fetch a binary in blocks far
// smaller than a part, many of them the same one. Parts never change, so nothing
// here grows old. The zero Cache is ready, and may be used by many at once.
type Cache struct {
	mu    sync.Mutex // guards what follows
	parts map[string][]byte
	ring  [cached]string // keys, in the order in which they came
	next  int
}

func (c *Cache) get(key string) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.parts[key]
}

func (c *Cache) put(key string, part []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.parts == nil {
		c.parts = make(map[string][]byte, cached)
	}
	if c.parts[key] != nil {
		return
	}
	delete(c.parts, c.ring[c.next])
	c.parts[key], c.ring[c.next] = part, key
	c.next = (c.next + 1) % cached
}
