package store

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Get appends the value of a record to dst. Where there is none it returns dst
// as it was and false. It sees all that Apply or Commit has returned for, and may see a
// write that is still being synced.
func (s *Store) Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	if err := s.gate.enter(); err != nil {
		return dst, false, err
	}
	defer s.gate.leave()
	m := s.memoOf(shard, class)
	if m != nil {
		return s.getWithMemo(m, shard, class, key, dst)
	}
	return s.getStored(shard, class, key, dst)
}

func (s *Store) getStored(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	v, err := s.current(shard, rangeOfKey(class, key))
	if err != nil {
		return dst, false, err
	}
	return getFrom(v, shard, class, key, dst)
}

// Records reads the records of a store, as the methods of Store with the same names do.
type Records interface {
	wire.Reader
}

func getFrom(r view, shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error) {
	physical := appendKey(make([]byte, 0, prefixLen+len(key)+1), shard, class, key)
	got, closer, err := r.Get(physical)
	if r.hasHole(keySpan{physical, append(physical, 0)}) {
		if err == nil {
			_ = closer.Close()
		}
		err = errUnreadable
	}
	if errors.Is(err, pebble.ErrNotFound) {
		return dst, false, nil
	}
	if err != nil {
		return dst, false, fmt.Errorf("cannot read a record of class %q in shard %d: %w", class, shard, explainFailedRead(err))
	}
	dst = append(dst, got...)
	if err := closer.Close(); err != nil {
		return dst[:len(dst)-len(got)], false, fmt.Errorf("cannot read a record of class %q in shard %d: %w", class, shard, err)
	}
	return dst, true, nil
}

// reader is a store or one moment of it.
type reader interface {
	Get(key []byte) ([]byte, io.Closer, error)
	NewIter(*pebble.IterOptions) (*pebble.Iterator, error)
}

// view is a reader together with the generation of holes in which it began.
type view struct {
	reader
	holes      *atomic.Pointer[holeSet]
	generation int
}

func (s *Store) viewOf(r reader) view { return view{r, &s.holes, s.holes.Load().generation} }

// hasHole must be called after Pebble has chosen the tables to read, because a hole can appear until then.
func (v view) hasHole(span keySpan) bool { return v.holes.Load().hides(span, v.generation) }

// iterate opens an iterator over a span that has no hole.
func (v view) iterate(span keySpan) (*pebble.Iterator, error) {
	it, err := v.NewIter(&pebble.IterOptions{LowerBound: span.from, UpperBound: span.to})
	if err == nil && v.hasHole(span) {
		return nil, cmp.Or(it.Close(), errUnreadable)
	}
	return it, err
}

// Scan calls f for the records of a class in a shard whose key is at or above
// from and below to, ascending, or descending with reverse, until f answers
// false. An empty from or to is the first or the end of the class. Key (without
// class and shard) and value are valid during the call of f only, and must not be modified. f sees one
// moment of the store, and may call the store.
func (s *Store) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if err := s.gate.enter(); err != nil {
		return err
	}
	defer s.gate.leave()
	m := s.memoOf(shard, class)
	if m != nil {
		return s.scanWithMemo(m, shard, class, from, to, reverse, f)
	}
	return s.scanStored(shard, class, from, to, reverse, f)
}

func (s *Store) scanStored(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	v, err := s.current(shard, rangeOfScan(class, from, to))
	if err != nil {
		return err
	}
	return scan(v, shard, class, from, to, reverse, f)
}

func scan(r view, shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	it, err := r.iterate(keySpan{appendKey(nil, shard, class, from), appendEnd(nil, shard, class, to)})
	if err == nil {
		err = cmp.Or(walk(it, reverse, f), it.Close())
	}
	return explainFailedScan(shard, class, err)
}

func explainFailedScan(shard ids.Shard, class wire.Class, err error) error {
	if err != nil {
		return fmt.Errorf("cannot scan the records of class %q in shard %d: %w", class, shard, explainFailedRead(err))
	}
	return nil
}

func walk(it *pebble.Iterator, reverse bool, f func(key, value []byte) bool) error {
	first, next := it.First, it.Next
	if reverse {
		first, next = it.Last, it.Prev
	}
	for ok := first(); ok; ok = next() {
		value, err := it.ValueAndErr()
		if err != nil {
			return err
		}
		if !f(it.Key()[prefixLen:], value) {
			break
		}
	}
	return it.Error()
}
