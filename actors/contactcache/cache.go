// Package contactcache keeps the contact records of a shard in memory while the node leads it.
// A device that wakes needs this one record. Devices wake in no order, so the store would read
// and unpack a whole block for each. Beside the contacts it keeps the IDs of templates, open alarms,
// and some last values.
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

	nextTemplate     []byte // likewise for templates, which follow the contacts
	scannedTemplates bool

	borrowed records    // open alarms and last values, by borrowedID
	scratch  wire.Batch // of changeValue
}

// New makes an empty cache, which must be closed.
func New(pool *Pool, state State, shard ids.Shard) *Cache {
	pool.users++
	return &Cache{state: state, shard: shard, records: newRecords(pool), borrowed: newRecords(pool)}
}

// Close gives the memory back to the pool.
func (c *Cache) Close() {
	c.records.clear()
	c.borrowed.clear()
	c.records.pool.users--
}

// Get returns a copy of the endpoint's contact. A cache that has all of them also knows who has none.
func (c *Cache) Get(id ids.Endpoint) (contact []byte, found bool, err error) {
	if contact, found = c.records.get(id); found || c.scanned && !c.records.lost {
		return contact, found, nil
	}
	c.records.pool.misses.Add(1)
	c.evictBorrowed()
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

// TemplateScan calls note for some endpoints from a key on and before another, nil for the end. It
// returns the key at which to go on, or nil if none is left.
type TemplateScan func(from, to []byte, note func(ids.Endpoint, uint64)) (next []byte)

// ReadTemplatesAhead scans on through the endpoints whose contacts were read ahead, so that a new leader
// soon has their templates too. A write that the scan has missed drops the template when it is Committed.
func (c *Cache) ReadTemplatesAhead(scan TemplateScan) {
	switch {
	case c.scannedTemplates:
	case c.scanned:
		c.nextTemplate = scan(c.nextTemplate, nil, c.SetTemplate)
		c.scannedTemplates = c.nextTemplate == nil
	case bytes.Compare(c.nextTemplate, c.next) < 0:
		if c.nextTemplate = scan(c.nextTemplate, c.next, c.SetTemplate); c.nextTemplate == nil {
			c.nextTemplate = c.next
		}
	}
}

// Committed takes over what a batch has changed. Batches come in the order of their commits.
func (c *Cache) Committed(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // the store has accepted it
		switch w.Class {
		case wire.ClassContact:
			c.changeContact(&w)
		case wire.ClassAlarm:
			c.changeAlarm(&w)
		case wire.ClassRegistration:
			c.dropTemplate(&w)
		case wire.ClassValue:
			c.dropTemplate(&w) // clears the cache unless the write is of one endpoint
			c.changeValue(&w)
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
		c.evictBorrowed()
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
	c.borrowed.clear()
	c.next, c.scanned = nil, false
	c.nextTemplate, c.scannedTemplates = nil, false
}
