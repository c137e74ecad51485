package contactcache

import (
	"bytes"
	"hash/maphash"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// borrowedSeed is secret, so nobody can aim at another's record, and 64 bits identify a key.
var borrowedSeed = maphash.MakeSeed()

func borrowedID(key []byte) ids.Endpoint { return ids.Endpoint(maphash.Bytes(borrowedSeed, key)) }

// Alarm returns a copy of the record of wire.ClassAlarm at a key, if it was written lately. A device
// that keeps an alarm open counts it up with each message. If found is false, only the store knows.
func (c *Cache) Alarm(key []byte) (record []byte, found bool) { return c.borrowed.get(borrowedID(key)) }

// Alarms and last values only borrow what the contacts leave of the cache's share. No more come when seven eighths of it are
// in use, and all go at fifteen sixteenths.
func (c *Cache) uses(sixteenths int) bool {
	return 16*(c.records.pages+c.borrowed.pages) >= sixteenths*c.records.pool.share()
}

func (c *Cache) changeAlarm(w *wire.Write) {
	switch w.Kind {
	case wire.DeleteRange:
		c.borrowed.clear()
	case wire.Delete:
		c.borrowed.remove(borrowedID(w.Key))
	default:
		c.borrow(borrowedID(w.Key), w.Value)
	}
}

// borrow replaces a record, or removes it if there is no room.
func (c *Cache) borrow(id ids.Endpoint, record []byte) {
	if c.uses(14) {
		c.borrowed.remove(id)
	} else {
		c.borrowed.put(id, record)
	}
}

// ScanValues calls f for all records of wire.ClassValue of an endpoint, in any order. If they are few, the
// cache keeps them from then on, as one batch of Puts.
func (c *Cache) ScanValues(id ids.Endpoint, f func(key, value []byte)) error {
	prefix := wire.EndpointKey(id)
	if record, found := c.borrowed.get(borrowedID(prefix)); found {
		eachWrite(record, func(w wire.Write) { f(w.Key, w.Value) })
		return nil
	}
	var all wire.Batch
	err := c.state.Scan(c.shard, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		if f(key, value); len(all.Bytes()) <= maxSteps*step { // else they are too many to be kept
			all.Put(wire.ClassValue, key, value)
		}
		return true
	})
	if err == nil {
		c.borrow(borrowedID(prefix), all.Bytes())
	}
	return err
}

// changeValue takes a write whose key begins with an endpoint.
func (c *Cache) changeValue(w *wire.Write) {
	if c.borrowed.pages == 0 {
		return
	}
	id := borrowedID(w.Key[:8])
	record, found := c.borrowed.get(id)
	if !found || w.Kind != wire.Put || len(w.Value) > maxSteps*step {
		c.borrowed.remove(id)
		return
	}
	c.scratch.Reset()
	eachWrite(record, func(old wire.Write) {
		if !bytes.Equal(old.Key, w.Key) {
			c.scratch.Put(wire.ClassValue, old.Key, old.Value)
		}
	})
	c.scratch.Put(wire.ClassValue, w.Key, w.Value)
	c.borrow(id, c.scratch.Bytes())
}

func eachWrite(record []byte, f func(wire.Write)) {
	writes, err := wire.ParseBatch(record)
	if err != nil {
		panic("contactcache: " + err.Error()) // a Batch wrote them
	}
	_ = writes.Each(func(w wire.Write) error { // returns the error of this function
		f(w)
		return nil
	})
}

// evictBorrowed comes before contacts are added.
func (c *Cache) evictBorrowed() {
	if c.borrowed.pages > 0 && c.uses(15) {
		c.borrowed.clear()
	}
}
