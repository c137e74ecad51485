package contactcache

import (
	"bytes"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A new leader of a shard has an empty cache. Reading its records in key order costs a small fraction of
// looking up each device when it wakes, so the shard's owner fills the cache in steps, between its other work.

// readAhead records how far the cache has been filled from the store.
type readAhead struct {
	missed  bool   // a contact record was not in the cache, so reading ahead is worth its cost
	next    []byte // the key at which ReadAhead continues
	scanned bool   // ReadAhead has reached the end of the shard

	nextTemplate     []byte // the key at which ReadTemplatesAhead continues; it stays behind next
	scannedTemplates bool
}

// RecordsAhead is the number of contact records that one call of ReadAhead loads, in about a millisecond.
const RecordsAhead = 1024

// ExpectMiss has the same effect on ShouldReadAhead as a miss.
func (c *Cache) ExpectMiss() { c.ahead.missed = true }

// ShouldReadAhead reports whether the cache has had a miss that further calls of ReadAhead can prevent.
func (c *Cache) ShouldReadAhead() bool { return c.ahead.missed && !c.ahead.scanned && !c.records.lost }

// ReadAhead loads the shard's next contact records, and their secrets, into the cache. If the store cannot be
// read, it changes nothing, and ShouldReadAhead is false until the next miss.
func (c *Cache) ReadAhead() {
	buffer := &c.records.pool.scanned
	buffer.reset()
	var next []byte
	err := c.state.Scan(c.shard, wire.ClassContact, c.ahead.next, nil, false, func(key, value []byte) bool {
		if len(buffer.ids) == RecordsAhead {
			next = slices.Clone(key)
		} else if id, err := ids.ParseEndpoint(key); err == nil {
			buffer.add(id, value)
		}
		return next == nil
	})
	if err != nil {
		c.ahead.missed = false
		return
	}
	c.evictBorrowed()
	done := 0
	// A secret that this scan fails to read is read when it is needed.
	_ = c.state.Scan(c.shard, wire.ClassSecret, c.ahead.next, next, false, func(key, secret []byte) bool {
		id, err := ids.ParseEndpoint(key)
		if err != nil {
			return true
		}
		for ; done < len(buffer.ids) && buffer.ids[done] <= id; done++ {
			if buffer.ids[done] == id {
				c.put(id, buffer.record(done), secret)
			} else {
				c.put(buffer.ids[done], buffer.record(done), nil)
			}
		}
		return true
	})
	for ; done < len(buffer.ids); done++ {
		c.put(buffer.ids[done], buffer.record(done), nil)
	}
	c.ahead.next = next
	c.ahead.scanned = next == nil
}

// scannedRecords holds copies of the records that one scan has read, in key order.
type scannedRecords struct {
	ids   []ids.Endpoint
	ends  []int // 0, followed by the offset in bytes at which each record ends
	bytes []byte
}

func (s *scannedRecords) reset() {
	s.ids = s.ids[:0]
	s.ends = append(s.ends[:0], 0)
	s.bytes = s.bytes[:0]
}

func (s *scannedRecords) add(id ids.Endpoint, record []byte) {
	s.bytes = append(s.bytes, record...)
	s.ids = append(s.ids, id)
	s.ends = append(s.ends, len(s.bytes))
}

func (s *scannedRecords) record(i int) []byte { return s.bytes[s.ends[i]:s.ends[i+1]] }

// TemplateScan is a function that reads template IDs from the store to warm the cache. A template is the
// state that devices of one kind share. Each call covers some of the endpoints in the key range [from, to),
// and passes their template IDs to the callback note. A nil upper bound means the end of the shard. The
// result is the key at which to continue, or nil if the range is exhausted.
type TemplateScan func(from, to []byte, note func(ids.Endpoint, uint64)) (next []byte)

// ReadTemplatesAhead warms the cache of a new shard leader with template IDs, which identify the state that
// devices of one kind share. It calls scan for the next endpoints whose contact records are already
// prefetched. An ID that a concurrent write makes outdated is dropped later by [Cache.Committed].
func (c *Cache) ReadTemplatesAhead(scan TemplateScan) {
	if !c.HasTemplatesAhead() {
		return
	}
	a := &c.ahead
	if a.scanned {
		a.nextTemplate = scan(a.nextTemplate, nil, c.SetTemplate)
		a.scannedTemplates = a.nextTemplate == nil
		return
	}
	a.nextTemplate = scan(a.nextTemplate, a.next, c.SetTemplate)
	if a.nextTemplate == nil {
		a.nextTemplate = a.next
	}
}

// HasTemplatesAhead reports whether a call of ReadTemplatesAhead would load further template IDs.
func (c *Cache) HasTemplatesAhead() bool {
	a := &c.ahead
	return !a.scannedTemplates && (a.scanned || bytes.Compare(a.nextTemplate, a.next) < 0)
}

// NextAhead returns the keys at which ReadAhead and ReadTemplatesAhead will continue. They must not be changed.
func (c *Cache) NextAhead() (contact, template []byte) { return c.ahead.next, c.ahead.nextTemplate }
