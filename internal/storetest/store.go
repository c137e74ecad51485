// Package storetest is a store in memory, for the tests of all layers. It reads and writes
// records as persistence/store does, and its own test compares the two. It does not
// simulate crashes: cluster/sim/disk does.
package storetest

import (
	"bytes"
	"maps"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Store holds committed records. The zero value is empty. It is safe for concurrent use.
type Store struct {
	mu      sync.Mutex         // guards what follows; not held while a scan calls back
	tables  map[table][]Record // each sorted by key
	scans   int                // under way; while there are any, a write copies its table
	readErr error
}

// table names the records of one class in one shard.
type table struct {
	shard ids.Shard
	class wire.Class
}

// Record is a key with its value. The key is without class and shard.
type Record struct {
	Class      wire.Class
	Key, Value string
}

// search returns the position of the first record at or above key, and whether it has that key.
func search(records []Record, key []byte) (at int, found bool) {
	return slices.BinarySearchFunc(records, key, func(r Record, key []byte) int { return bytes.Compare([]byte(r.Key), key) })
}

// span returns the positions of the keys in [from, to). An empty to is the end of the table.
func span(records []Record, from, to []byte) (start, end int) {
	start, _ = search(records, from)
	if end = len(records); len(to) > 0 {
		end, _ = search(records, to)
	}
	return start, max(start, end)
}

// Get appends the value of a record to dst.
func (s *Store) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	records := s.tables[table{shard, class}]
	if at, found := search(records, key); found && s.readErr == nil {
		return append(dst, records[at].Value...), true, nil
	}
	return dst, false, s.readErr
}

// Scan calls f for the keys in [from, to), until f returns false. An empty to is the end of
// the class. f sees one moment of the store, and may call the store. As on a disk, the next
// record overwrites the key and value that f was given.
func (s *Store) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	s.mu.Lock()
	records, err := s.tables[table{shard, class}], s.readErr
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
		if key, value = append(key[:0], r.Key...), append(value[:0], r.Value...); !f(key, value) {
			break
		}
	}
	return nil
}

// FailReads makes Get and Scan return err. With nil they work again.
func (s *Store) FailReads(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.readErr = err
}

// Apply commits a batch. Readers see all of its writes or none.
func (s *Store) Apply(shard ids.Shard, b *wire.Batch) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := b.Each(func(w wire.Write) error { s.writeLocked(shard, w); return nil }); err != nil {
		panic(err) // package wire makes no malformed Batch
	}
}

// Put sets one record.
func (s *Store) Put(shard ids.Shard, class wire.Class, key, value []byte) {
	var b wire.Batch
	b.Put(class, key, value)
	s.Apply(shard, &b)
}

// Delete removes one record.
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

// Records returns the records of some classes, or of all if none is named. They are
// sorted by class, shard and key. FailReads does not affect it.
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

// Count returns the number of records of some classes, or of all if none is named.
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

// Clone returns an independent store with the same records, whose reads work.
func (s *Store) Clone() *Store {
	s.mu.Lock()
	defer s.mu.Unlock()
	clone := &Store{tables: map[table][]Record{}}
	for t, records := range s.tables {
		clone.tables[t] = slices.Clone(records)
	}
	return clone
}
