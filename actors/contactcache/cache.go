// Package contactcache caches the contact records of a shard in memory while this node leads the shard.
// A contact record is the small part of a device's state that is needed whenever the device wakes.
// Devices wake in random order, so without the cache the store would read and decompress a whole block
// for each one. The cache also holds the secrets of DTLS sessions, template IDs,
// open alarms, some last known values and the registrations of observed devices.
//
// A cache stays consistent with the store because all of the shard's writes pass through the shard's
// owner, which calls Committed. There is no locking: a Pool and all its caches must be used by a single
// goroutine.
package contactcache

import (
	"bytes"
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Cache is the in-memory cache of one shard's contact records. A contact record is the small part of a
// device's state that is needed whenever the device wakes.
type Cache struct {
	state   wire.Reader
	shard   ids.Shard
	records records
	entry   []byte // buffer that put reuses
	ahead   readAhead

	borrowed records    // open alarms, last values and registrations, by borrowedID
	scratch  wire.Batch // buffer that changeValue reuses
}

// New returns an empty cache for a shard that takes its memory from pool. The caller must close the
// cache.
func New(pool *Pool, state wire.Reader, shard ids.Shard) *Cache {
	pool.users++
	return &Cache{state: state, shard: shard, records: newRecords(pool), borrowed: newRecords(pool)}
}

// Close returns the cache's memory to the pool.
func (c *Cache) Close() {
	c.records.clear()
	c.borrowed.clear()
	c.records.pool.users--
}

// Get returns a copy of the endpoint's contact record, reading it from the store on a cache miss. Once
// the cache holds all of the shard's contact records, Get also reports a missing record without reading
// the store.
func (c *Cache) Get(id ids.Endpoint) (contact []byte, found bool, err error) {
	contact, found, err = c.Borrow(id)
	return bytes.Clone(contact), found, err
}

// Borrow is like Get, but returns the cache's own memory. The result must not be changed, and is valid
// only until the next call of a method that reads or writes records.
func (c *Cache) Borrow(id ids.Endpoint) (contact []byte, found bool, err error) {
	contact, _, found = c.lookUp(id)
	if found || c.ahead.scanned && !c.records.lost {
		return contact, found, nil
	}
	c.records.pool.misses.Add(1)
	c.ahead.missed = true
	contact, found, err = c.state.Get(c.shard, wire.ClassContact, wire.EndpointKey(id), nil)
	if found {
		c.evictBorrowed()
		c.put(id, contact, nil)
	}
	return contact, found, err
}

// BorrowSecret returns the endpoint's record of wire.ClassSecret, which holds the keys of its DTLS session.
// The result is borrowed like that of Borrow.
func (c *Cache) BorrowSecret(id ids.Endpoint) (secret []byte, found bool, err error) {
	_, secret, _ = c.lookUp(id)
	if len(secret) > 0 {
		return secret, true, nil
	}
	secret, found, err = c.state.Get(c.shard, wire.ClassSecret, wire.EndpointKey(id), nil)
	if found {
		c.setSecret(id, secret)
	}
	return secret, found, err
}

// A message needs both the contact record and the secret, so they share one entry of the cache, with the
// layout length of the secret(2) secret contact. An empty secret is one that is not cached.

func (c *Cache) lookUp(id ids.Endpoint) (contact, secret []byte, found bool) {
	entry, found := c.records.view(id)
	if !found {
		return nil, nil, false
	}
	end := 2 + int(binary.LittleEndian.Uint16(entry))
	return entry[end:], entry[2:end], true
}

// put adds or replaces an entry. The arguments may be parts of the entry that is replaced.
func (c *Cache) put(id ids.Endpoint, contact, secret []byte) {
	c.entry = binary.LittleEndian.AppendUint16(c.entry[:0], uint16(len(secret))) // a longer secret does not fit a slot
	c.entry = append(append(c.entry, secret...), contact...)
	c.records.put(id, c.entry)
}

// setSecret replaces the secret in an endpoint's entry, if there is an entry.
func (c *Cache) setSecret(id ids.Endpoint, secret []byte) {
	if contact, _, found := c.lookUp(id); found {
		c.put(id, contact, secret)
	}
}

// Template returns the cached ID of an endpoint's template, the state that devices of one kind share. It
// returns 0 if SetTemplate has recorded no ID, or if the endpoint's registration or one of its last known
// values has changed since.
func (c *Cache) Template(id ids.Endpoint) uint64 { return c.records.template(id) }

// SetTemplate records the ID of an endpoint's template (the state that devices of one kind share) next
// to its cached contact record. It does nothing if that record is not cached or if template is 0.
func (c *Cache) SetTemplate(id ids.Endpoint, template uint64) {
	if template != 0 {
		c.records.setTemplate(id, template)
	}
}

// Committed applies the writes of a committed batch to the cache. Batches must be passed in commit
// order.
func (c *Cache) Committed(b *wire.Batch) {
	_ = b.Each(func(w wire.Write) error { // the store has accepted the batch, so it is well-formed
		switch w.Class {
		case wire.ClassContact, wire.ClassSecret:
			c.changeEntry(&w)
		case wire.ClassAlarm:
			c.changeAlarm(&w)
		case wire.ClassRegistration:
			c.dropTemplate(&w)
			c.dropRegistration(&w)
		case wire.ClassValue:
			c.dropTemplate(&w) // clears the whole cache if the write affects several endpoints
			c.changeValue(&w)
		}
		return nil
	})
}

// changeEntry applies a committed write of a contact record or a secret. A range deletion clears the whole cache.
func (c *Cache) changeEntry(w *wire.Write) {
	switch id, err := ids.ParseEndpoint(w.Key); {
	case w.Kind == wire.DeleteRange || err != nil:
		c.clear()
	case w.Class == wire.ClassSecret:
		c.setSecret(id, w.Value) // a deletion has no value
	case w.Kind == wire.Delete:
		c.records.remove(id)
	default:
		c.evictBorrowed()
		_, secret, _ := c.lookUp(id)
		c.put(id, w.Value, secret)
	}
}

// dropTemplate invalidates the cached template ID (see [Cache.Template]) of the endpoint whose records the
// write w changes. If w affects more than one endpoint, it clears the whole cache.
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
	c.ahead = readAhead{}
}
