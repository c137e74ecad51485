package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sync"

	"dormouse/codec/wire"
)

// A batch of sortFrom to sortUpTo writes goes to the memtable in the order of its keys. Each
// search in the skip list then follows the one before it, which is still in the processor's cache.
// Shorter batches gain nothing. Longer ones are copies of states, which are in order already.
const (
	sortFrom = 64
	sortUpTo = 1 << 14
)

// sorter holds puts and deletes until they are passed on in order.
type sorter struct {
	writes []wire.Write
	order  []rank
}

// rank is a write's place in sorter.writes, with its class and the first bytes of its key.
type rank struct {
	prefix uint64
	index  int
}

var sorters = sync.Pool{New: func() any { return new(sorter) }}

// eachSorted calls f with writes that have the same result as those of b. Of several writes to a
// key only the last is left. No write passes a range delete.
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
		if err := s.drain(f); err != nil {
			return err
		}
		return f(w)
	})
	if err == nil {
		err = s.drain(f)
	}
	if err == nil { // so it is empty
		sorters.Put(s)
	}
	return err
}

func (s *sorter) add(w wire.Write) {
	prefix := [8]byte{byte(w.Class)}
	copy(prefix[1:], w.Key)
	s.order = append(s.order, rank{binary.BigEndian.Uint64(prefix[:]), len(s.writes)})
	s.writes = append(s.writes, w)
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
	s.writes, s.order = s.writes[:0], s.order[:0]
	return nil
}
