package contactcache

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// borrowedSeed seeds the hash that identifies cached alarms and values. The seed is secret, so nobody
// can construct a collision with another device's record, and a 64-bit hash is enough to identify a
// key.
var borrowedSeed = maphash.MakeSeed()

func borrowedID(key []byte) ids.Endpoint { return ids.Endpoint(maphash.Bytes(borrowedSeed, key)) }

// Alarm returns a copy of the wire.ClassAlarm record with the given key, if the record was written
// recently. Alarms are cached because a device that keeps an alarm open increments its count with each
// message. If found is false, the caller must consult the store.
func (c *Cache) Alarm(key []byte) (record []byte, found bool) { return c.borrowed.get(borrowedID(key)) }

// registrationID differs from the IDs of an endpoint's values and alarms, whose keys have other lengths.
func registrationID(id ids.Endpoint) ids.Endpoint {
	key := [9]byte{byte(wire.ClassRegistration)}
	binary.BigEndian.PutUint64(key[1:], uint64(id))
	return borrowedID(key[:])
}

// BorrowRegistration returns the wire.ClassRegistration record that KeepRegistration has cached. The result is borrowed
// like that of Borrow. If found is false, the caller must consult the store.
func (c *Cache) BorrowRegistration(id ids.Endpoint) (record []byte, found bool) {
	return c.borrowed.view(registrationID(id))
}

// KeepRegistration caches a registration record that has just been read from the store, if there is spare memory.
func (c *Cache) KeepRegistration(id ids.Endpoint, record []byte) {
	c.borrow(registrationID(id), record)
}

// dropRegistration removes the registration that a committed write has outdated. It must follow dropTemplate, which
// clears the cache if the write affects several endpoints.
func (c *Cache) dropRegistration(w *wire.Write) {
	if c.borrowed.pages > 0 {
		c.borrowed.remove(registrationID(ids.Endpoint(binary.BigEndian.Uint64(w.Key))))
	}
}

// usesSixteenths reports whether the cache has filled at least sixteenths/16 of the memory that it may take from the
// pool. Callers use it to give contact records (per-device wake-up state) priority over cached alarms,
// registrations and last known values. The latter are not added from 14/16 on, and are all evicted at 15/16.
func (c *Cache) usesSixteenths(sixteenths int) bool {
	return 16*(c.records.pages+c.borrowed.pages) >= sixteenths*c.records.pool.share()
}

// changeAlarm applies a committed write of an alarm record to the cache.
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

// borrow caches an alarm, a registration or a device's last known values under id, using spare cache memory. If the
// cache is too full, it instead removes any entry under id, which would now be outdated.
func (c *Cache) borrow(id ids.Endpoint, record []byte) {
	if c.usesSixteenths(14) {
		c.borrowed.remove(id)
	} else {
		c.borrowed.put(id, record)
	}
}

// ScanValues calls f for each last known value (wire.ClassValue record) of an endpoint, in no
// particular order. If the values are small enough, they are then cached, encoded as one batch of Puts.
func (c *Cache) ScanValues(id ids.Endpoint, f func(key, value []byte)) error {
	prefix := wire.EndpointKey(id)
	if record, found := c.borrowed.get(borrowedID(prefix)); found {
		eachWrite(record, func(w wire.Write) { f(w.Key, w.Value) })
		return nil
	}
	var all wire.Batch
	err := c.state.Scan(c.shard, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		f(key, value)
		if len(all.Bytes()) <= maxSteps*step { // stop collecting once the values are too large to cache
			all.Put(wire.ClassValue, key, value)
		}
		return true
	})
	if err == nil {
		c.borrow(borrowedID(prefix), all.Bytes())
	}
	return err
}

// changeValue applies a committed write of a last known value to the endpoint's cached values, if there
// are any. The key of w must begin with an endpoint ID.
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

// eachWrite calls f for each write in record, an encoded wire.Batch. It panics if record is malformed.
func eachWrite(record []byte, f func(wire.Write)) {
	writes, err := wire.ParseBatch(record)
	if err != nil {
		panic("contactcache: " + err.Error()) // cannot happen: a wire.Batch produced the record
	}
	_ = writes.Each(func(w wire.Write) error { // the callback never returns an error
		f(w)
		return nil
	})
}

// evictBorrowed drops all cached alarms, registrations and last known values if the cache is nearly full. It is called to
// free space before a device's contact record (its wake-up state), which has priority, is added.
func (c *Cache) evictBorrowed() {
	if c.borrowed.pages > 0 && c.usesSixteenths(15) {
		c.borrowed.clear()
	}
}
