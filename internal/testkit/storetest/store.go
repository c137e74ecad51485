// Package storetest provides an in-memory store for the tests of all layers. It reads and writes
// records like persistence/store, and its own test compares the two. It does not simulate crashes; use
// internal/testkit/disk for that.
package storetest

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Store holds committed records in memory. The zero value is an empty store. It is safe for concurrent
// use.
type Store struct {
	mu      sync.Mutex         // guards the fields below; not held during a scan's callback
	tables  map[table][]Record // each sorted by key
	scans   int                // the number of scans in progress; during a scan, a write copies its table
	readErr error
}

// table identifies the records of one class in one shard.
type table struct {
	shard ids.Shard
	class wire.Class
}

// Record is a stored key and its value. Key does not include the class and the shard.
type Record struct {
	Class      wire.Class
	Key, Value string
}

// search returns the index of the first record whose key is greater than or equal to key, and whether
// that record has exactly this key.
func search(records []Record, key []byte) (at int, found bool) {
	return slices.BinarySearchFunc(records, key, func(r Record, key []byte) int { return bytes.Compare([]byte(r.Key), key) })
}

// span returns the index range of the records with keys in [from, to). If to is empty, the range
// extends to the end of the table.
func span(records []Record, from, to []byte) (start, end int) {
	start, _ = search(records, from)
	end = len(records)
	if len(to) > 0 {
		end, _ = search(records, to)
	}
	return start, max(start, end)
}

// Get appends the value of the record with the given key to dst and returns the result. found is false
// if the record does not exist.
func (s *Store) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := s.tables[table{shard, class}]
	if at, found := search(records, key); found && s.readErr == nil {
		return append(dst, records[at].Value...), true, nil
	}
	return dst, false, s.readErr
}

// Scan calls f for each record with a key in [from, to), until f returns false. If to is empty, the
// scan extends to the end of the class. f sees a consistent snapshot and may call the store's methods.
// As with the real store, the key and the value passed to f are overwritten by the next record.
func (s *Store) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	s.mu.Lock()
	records := s.tables[table{shard, class}]
	err := s.readErr
	s.scans++
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.scans--
	}()
	if err != nil {
		return err
	}
	start, end := span(records, from, to)
	order := slices.All[[]Record]
	if reverse {
		order = slices.Backward
	}
	var key, value []byte
	for _, r := range order(records[start:end]) {
		key, value = append(key[:0], r.Key...), append(value[:0], r.Value...)
		if !f(key, value) {
			break
		}
	}
	return nil
}

// FailReads makes all later calls of Get and Scan return err. Passing nil restores normal behaviour.
func (s *Store) FailReads(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readErr = err
}

// Apply commits a batch to a shard atomically, so that readers see either all of its writes or none.
func (s *Store) Apply(shard ids.Shard, b *wire.Batch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := b.Each(func(w wire.Write) error { s.writeLocked(shard, w); return nil }); err != nil {
		panic(err) // package wire never produces a malformed Batch
	}
}

// Put stores a single record, replacing any record with the same key.
func (s *Store) Put(shard ids.Shard, class wire.Class, key, value []byte) {
	var b wire.Batch
	b.Put(class, key, value)
	s.Apply(shard, &b)
}

// Delete removes a single record, if it exists.
func (s *Store) Delete(shard ids.Shard, class wire.Class, key []byte) {
	var b wire.Batch
	b.Delete(class, key)
	s.Apply(shard, &b)
}

func (s *Store) writeLocked(shard ids.Shard, w wire.Write) {
	if s.tables == nil {
		s.tables = map[table][]Record{}
	}
	t := table{shard, w.Class}
	records := s.tables[t]
	if s.scans > 0 {
		records = slices.Clone(records)
	}
	start, found := search(records, w.Key)
	end := start
	if w.Kind == wire.DeleteRange {
		start, end = span(records, w.Key, w.Value)
	} else if found {
		end++
	}
	if w.Kind == wire.Put {
		s.tables[t] = slices.Replace(records, start, end, Record{w.Class, string(w.Key), string(w.Value)})
	} else {
		s.tables[t] = slices.Delete(records, start, end)
	}
}

// DeleteClass removes the records of a class from all shards.
func (s *Store) DeleteClass(class wire.Class) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.tables, func(t table, _ []Record) bool { return t.class == class })
}

// Records returns the records of the given classes, or of all classes if none is given, sorted by
// class, shard and key. FailReads does not affect it.
func (s *Store) Records(classes ...wire.Class) (all []Record) {
	s.mu.Lock()
	defer s.mu.Unlock()
	rank := func(t table) int { return int(t.class)<<16 | int(t.shard) }
	for _, t := range slices.SortedFunc(maps.Keys(s.tables), func(a, b table) int { return rank(a) - rank(b) }) {
		if len(classes) == 0 || slices.Contains(classes, t.class) {
			all = append(all, s.tables[t]...)
		}
	}
	return all
}

// Count returns the number of records in the given classes, or in all classes if none is given.
func (s *Store) Count(classes ...wire.Class) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for t, records := range s.tables {
		if len(classes) == 0 || slices.Contains(classes, t.class) {
			n += len(records)
		}
	}
	return n
}

// Clone returns an independent copy of the store. An error set with FailReads is not copied.
func (s *Store) Clone() *Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	clone := &Store{tables: map[table][]Record{}}
	for t, records := range s.tables {
		clone.tables[t] = slices.Clone(records)
	}
	return clone
}
