package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sync"

	"dormouse/codec/wire"
)

// These constants give the range of batch sizes, in writes, for which a batch is sorted by key before it is
// inserted into Pebble's memtable. Sorted inserts are faster, because each one follows nearly the same path
// through the skip list as the previous one, and that path is still in the CPU cache. Smaller batches gain
// nothing from sorting. Larger batches come from copying a shard's state, and are already sorted.
const (
	sortFrom = 64
	sortUpTo = 1 << 14
)

// sorter buffers puts and deletes so that they can be passed on in key order.
type sorter struct {
	writes  []wire.Write
	order   []rank
	classes [256]bool // of the writes
}

// rank is the sort key of one buffered write. It holds the write's record class and the first bytes of its
// key for fast comparison, and the write's index in sorter.writes.
type rank struct {
	prefix uint64
	index  int
}

var sorters = sync.Pool{New: func() any { return new(sorter) }}

// eachSorted calls f for the writes of the batch b, in key order if the batch's size makes sorting
// worthwhile. Sorting preserves the batch's effect: of several writes to the same key only the last is passed
// to f, and no write is moved across a range deletion of its class.
func eachSorted(b *wire.Batch, f func(wire.Write) error) error {
	if b.Len() < sortFrom || b.Len() > sortUpTo {
		return b.Each(f)
	}
	s := sorters.Get().(*sorter)
	err := b.Each(func(w wire.Write) error {
		if w.Kind != wire.DeleteRange {
			s.add(w)
			return nil
		}
		if !s.classes[w.Class] {
			return f(w)
		}
		if err := s.drain(f); err != nil {
			return err
		}
		return f(w)
	})
	if err == nil {
		err = s.drain(f)
	}
	if err == nil { // only a drained sorter may be reused
		sorters.Put(s)
	}
	return err
}

func (s *sorter) add(w wire.Write) {
	prefix := [8]byte{byte(w.Class)}
	copy(prefix[1:], w.Key)
	s.order = append(s.order, rank{binary.BigEndian.Uint64(prefix[:]), len(s.writes)})
	s.writes = append(s.writes, w)
	s.classes[w.Class] = true
}

func (s *sorter) compareKeys(a, b rank) int {
	if a.prefix != b.prefix {
		return cmp.Compare(a.prefix, b.prefix)
	}
	return bytes.Compare(s.writes[a.index].Key, s.writes[b.index].Key)
}

func (s *sorter) drain(f func(wire.Write) error) error {
	slices.SortFunc(s.order, func(a, b rank) int { return cmp.Or(s.compareKeys(a, b), a.index-b.index) })
	for i, r := range s.order {
		if i+1 < len(s.order) && s.compareKeys(r, s.order[i+1]) == 0 {
			continue
		}
		if err := f(s.writes[r.index]); err != nil {
			return err
		}
	}
	clear(s.writes)
	clear(s.classes[:])
	s.writes = s.writes[:0]
	s.order = s.order[:0]
	return nil
}
