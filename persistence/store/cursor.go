package store

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// readsBeforeIterator is the number of reads of a class that a cursor passes to the store. An iterator would not pay for
// so few, and opening it releases the shard's deferred writes.
const readsBeforeIterator = 2

// Cursor returns a reader for many records of one shard. It keeps an iterator open for each class that it reads often.
// Reading keys in ascending order is then several times faster than with the methods of the store, because each read
// continues where the previous one ended. Reads in any other order, and reads of other shards, are correct too.
//
// The reader shows at least what was committed before the call, and is not safe for concurrent use. The caller must call
// done soon, because open iterators keep old memtables and files alive.
func (s *Store) Cursor(shard ids.Shard) (r wire.Reader, done func()) {
	err := s.gate.enter()
	if err != nil {
		return s, func() {} // each read reports the error
	}
	viewOf := func(class wire.Class) (view, error) { return s.current(shard, rangeOfScan(class, nil, nil)) }
	c := &shardCursor{store: s, viewOf: viewOf, shard: shard}
	return c, func() {
		c.close()
		s.gate.leave()
	}
}

// Cursor is like [Store.Cursor], but shows the store as it was at the moment. The caller must call done before it closes
// the moment.
func (m *Moment) Cursor(shard ids.Shard) (r wire.Reader, done func()) {
	viewOf := func(wire.Class) (view, error) { return m.view, nil }
	c := &shardCursor{store: m, viewOf: viewOf, shard: shard}
	return c, c.close
}

// shardCursor repeats a read in the store if its iterator fails. The damage may be in a record that the caller does not
// need, and otherwise the store explains it.
type shardCursor struct {
	store   wire.Reader                    // a Store or a Moment
	viewOf  func(wire.Class) (view, error) // returns the view in which to open the iterator of a class
	shard   ids.Shard
	classes []*cursorClass
	key     []byte // reusable memory for a physical key
}

// cursorClass is the state of a cursor in one class of records.
type cursorClass struct {
	class      wire.Class
	reads      int
	iterator   *pebble.Iterator // nil before the class has been read often, and after a failure
	isScanning bool             // the function of a Scan is running, so the iterator must not move
}

// Get implements wire.Reader.
func (c *shardCursor) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	in := c.usable(shard, class)
	if in == nil {
		return c.store.Get(shard, class, key, dst)
	}
	c.key = appendKey(c.key[:0], shard, class, key)
	found = in.iterator.SeekPrefixGE(c.key) // a key's prefix is the whole key
	if found {
		value, err = in.iterator.ValueAndErr()
	}
	if err != nil || in.iterator.Error() != nil {
		in.close()
		return c.store.Get(shard, class, key, dst)
	}
	return append(dst, value...), found, nil
}

// Scan implements wire.Reader.
func (c *shardCursor) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	in := c.usable(shard, class)
	if in == nil || reverse {
		return c.store.Scan(shard, class, from, to, reverse, f)
	}
	in.isScanning = true
	defer func() { in.isScanning = false }()
	it := in.iterator
	start := appendKey(make([]byte, 0, prefixLen+len(from)), shard, class, from)
	end := appendEnd(make([]byte, 0, prefixLen+len(to)), shard, class, to)
	// The limit keeps the iterator from passing over deleted records beyond the end.
	for state := it.SeekGEWithLimit(start, end); state == pebble.IterValid; state = it.NextWithLimit(end) {
		if bytes.Compare(it.Key(), end) >= 0 {
			return nil
		}
		value, err := it.ValueAndErr()
		if err != nil {
			break
		}
		if !f(it.Key()[prefixLen:], value) {
			return nil
		}
		start = append(append(start[:0], it.Key()...), 0)
	}
	if it.Error() == nil {
		return nil
	}
	in.close()
	return c.store.Scan(shard, class, start[prefixLen:], to, false, f)
}

// usable counts a read. It returns the state of the class if its iterator can serve that read, and otherwise nil.
func (c *shardCursor) usable(shard ids.Shard, class wire.Class) *cursorClass {
	if shard != c.shard {
		return nil
	}
	in := c.stateOf(class)
	if in.reads == readsBeforeIterator {
		in.iterator = c.open(class)
	}
	in.reads++
	if in.iterator == nil || in.isScanning {
		return nil
	}
	return in
}

func (c *shardCursor) stateOf(class wire.Class) *cursorClass {
	for _, in := range c.classes {
		if in.class == class {
			return in
		}
	}
	in := &cursorClass{class: class}
	c.classes = append(c.classes, in)
	return in
}

// open returns an iterator over a class, or nil if a part of the class cannot be read.
func (c *shardCursor) open(class wire.Class) *pebble.Iterator {
	v, err := c.viewOf(class)
	if err != nil {
		return nil
	}
	it, err := v.iterate(keySpan{appendKey(nil, c.shard, class, nil), appendEnd(nil, c.shard, class, nil)})
	if err != nil {
		return nil
	}
	return it
}

func (c *shardCursor) close() {
	for _, in := range c.classes {
		in.close()
	}
}

func (in *cursorClass) close() {
	if in.iterator != nil {
		_ = in.iterator.Close() // it returns the error of the last read, which has been handled
		in.iterator = nil
	}
}
