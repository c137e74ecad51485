// Package contactcache keeps the contact records of a shard in memory while the node leads it.
// A device that wakes needs this one record. Devices wake in no order, so the store would read
// and unpack a whole block for each.
//
// A cache stays true because all writes of the shard pass its owner, who calls Committed. It has
// no lock: one goroutine uses a Pool and all its caches.
package contactcache

import (
	"bytes"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// State is the store.
type State interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// Cache has contacts of one shard.
type Cache struct {
	state   State
	shard   ids.Shard
	records records
	next    []byte // the key at which reading ahead goes on
	scanned bool   // it has reached the end
}

// New makes an empty cache, which must be closed.
func New(pool *Pool, state State, shard ids.Shard) *Cache {
	pool.users++
	return &Cache{state: state, shard: shard, records: records{pool: pool, places: map[ids.Endpoint]place{}}}
}

// Close gives the memory back to the pool.
func (c *Cache) Close() {
	c.records.clear()
	c.records.pool.users--
}

// Get returns a copy of the endpoint's contact. A cache that has all of them also knows who has none.
func (c *Cache) Get(id ids.Endpoint) (contact []byte, found bool, err error) {
	if contact, found = c.records.get(id); found || c.scanned && !c.records.lost {
		return contact, found, nil
	}
	c.records.pool.misses.Add(1)
	c.readAhead()
	if contact, found, err = c.state.Get(c.shard, wire.ClassContact, wire.EndpointKey(id), nil); found {
		c.records.put(id, contact)
	}
	return contact, found, err
}

// recordsAhead lie together, and cost about as much as two look-ups.
const recordsAhead = 64

// readAhead reads on through the shard, so that a new leader soon has all contacts that fit.
func (c *Cache) readAhead() {
	if c.scanned || c.records.lost {
		return
	}
	left, more := recordsAhead, false
	err := c.state.Scan(c.shard, wire.ClassContact, c.next, nil, false, func(key, value []byte) bool {
		if more = left == 0; more {
			c.next = append([]byte(nil), key...)
		} else if id, err := ids.ParseEndpoint(key); err == nil {
			c.records.put(id, value)
		}
		left--
		return !more
	})
	c.scanned = err == nil && !more // after an error, the next miss tries again
}

// Template returns what SetTemplate was told of an endpoint, or 0 if its registration or a last value has
// changed since.
func (c *Cache) Template(id ids.Endpoint) uint64 { return c.records.template(id) }

// SetTemplate notes the ID of an endpoint's template beside its contact, if that is here. 0 changes nothing.
func (c *Cache) SetTemplate(id ids.Endpoint, template uint64) {
	if template != 0 {
		c.records.setTemplate(id, template)
	}
}

// Committed takes over what a batch has changed. Batches come in the order of their commits.
func (c *Cache) Committed(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // the store has accepted it
		switch w.Class {
		case wire.ClassContact:
			c.changeContact(&w)
		case wire.ClassRegistration, wire.ClassValue:
			c.dropTemplate(&w)
		}
		return nil
	})
}

func (c *Cache) changeContact(w *wire.Write) {
	switch id, err := ids.ParseEndpoint(w.Key); {
	case w.Kind == wire.DeleteRange || err != nil:
		c.clear()
	case w.Kind == wire.Delete:
		c.records.remove(id)
	default:
		c.records.put(id, w.Value)
	}
}

// dropTemplate takes a write whose key begins with an endpoint.
func (c *Cache) dropTemplate(w *wire.Write) {
	prefix := w.Key[:min(8, len(w.Key))]
	id, err := ids.ParseEndpoint(prefix)
	if err != nil || w.Kind == wire.DeleteRange && !bytes.Equal(w.Value, wire.PrefixEnd(prefix)) {
		c.clear()
		return
	}
	c.records.setTemplate(id, 0)
}

func (c *Cache) clear() {
	c.records.clear()
	c.next, c.scanned = nil, false
}
