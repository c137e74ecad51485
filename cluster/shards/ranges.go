package shards

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// For a state transfer, the leader divides a shard's records into key ranges and computes a digest of
// each range. A member that has an older copy of the state computes the same digests, and fetches only
// the ranges whose digests differ.

// place is a position in a shard's state: a record class and a key within that class.
type place struct {
	class wire.Class
	key   []byte
}

// span is the half-open key interval [from, to) within one record class. If the field to is empty, the span
// extends to the end of the class.
type span struct {
	class    wire.Class
	from, to []byte
}

// digest identifies the contents of a span. It is the first half of a SHA-256 hash over the
// length-prefixed key and value of each record. A simple checksum would be too weak, because devices
// control the contents of records.
type digest [16]byte

// digested is a span together with the digest of its records.
type digested struct {
	span
	sum digest
}

// scanner reads the records of a shard in key order. Both Storage and Moment implement it.
type scanner interface {
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// spanHasher computes the digests of consecutive spans, reusing one hash and one buffer.
type spanHasher struct {
	hash hash.Hash
	buf  []byte
	size int // bytes added since the last digest
	read int // bytes added in total
}

func newSummer() *spanHasher { return &spanHasher{hash: sha256.New()} }

func (s *spanHasher) add(key, value []byte) {
	s.buf = append(binary.AppendUvarint(s.buf[:0], uint64(len(key))), key...)
	s.buf = append(binary.AppendUvarint(s.buf, uint64(len(value))), value...)
	s.hash.Write(s.buf)
	s.size += len(s.buf)
	s.read += len(s.buf)
}

func (s *spanHasher) sum() (d digest) {
	s.buf = s.hash.Sum(s.buf[:0])
	copy(d[:], s.buf)
	s.hash.Reset()
	s.size = 0
	return d
}

// maxRanges is the maximum number of ranges that one call of divide returns.
const maxRanges = 4096

// divide splits a shard's state into key ranges and computes a digest of each, so that another node can find
// the ranges in which its copy differs. The argument grain is the approximate size of a range in bytes. One
// call starts at the given position, and reads about as many bytes as the argument most. The result next is
// the position at which to continue; its class is 0 at the end of the state.
func divide(m scanner, shard ids.Shard, from place, grain, most int) (list []digested, next place, err error) {
	first := slices.Index(wire.StateClasses, from.class)
	if first < 0 {
		return nil, place{}, fmt.Errorf("%w: record class %d is not part of a shard snapshot", ErrFrame, from.class)
	}
	s := newSummer()
	for _, class := range wire.StateClasses[first:] {
		start := from.key
		from.key = nil
		end := func(to []byte) {
			list = append(list, digested{span{class, start, to}, s.sum()})
			start = to
		}
		err := m.Scan(shard, class, start, nil, false, func(key, value []byte) bool {
			full := s.read >= most || len(list) >= maxRanges
			if s.size > 0 && (full || s.size >= grain) {
				end(bytes.Clone(key))
			}
			if full {
				next = place{class, start} // continue at start, not at key: the other node may have records between the two
				return false
			}
			s.add(key, value)
			return true
		})
		if err != nil || next.class != 0 {
			return list, next, err
		}
		end(nil)
	}
	return list, place{}, nil
}

// comparison is the result of comparing another node's ranges with the local state. Adjacent ranges
// with the same result are merged into one span.
type comparison struct {
	same, other []span
	kept        int // local bytes in the equal ranges
}

// compare computes the local digest of each range in list, and sorts the ranges into those that equal
// the other node's and those that differ.
func compare(s scanner, shard ids.Shard, list []digested) (c comparison, err error) {
	sum := newSummer()
	end := func(d *digested) {
		size := sum.size
		if sum.sum() == d.sum {
			c.same = join(c.same, d.span)
			c.kept += size
		} else {
			c.other = join(c.other, d.span)
		}
	}
	for len(list) > 0 {
		n := 1
		for n < len(list) && list[n].class == list[0].class {
			n++
		}
		run := list[:n]
		list = list[n:]
		err := s.Scan(shard, run[0].class, run[0].from, run[n-1].to, false, func(key, value []byte) bool {
			for len(run[0].to) > 0 && bytes.Compare(key, run[0].to) >= 0 {
				end(&run[0])
				run = run[1:]
			}
			sum.add(key, value)
			return true
		})
		if err != nil {
			return c, err
		}
		for i := range run {
			end(&run[i])
		}
	}
	return c, nil
}

// compareReadable sorts the key ranges in list into those whose local digest matches and those that differ, like
// compare. A range that cannot be read locally counts as different, so that damaged data is fetched again. After a read
// error, it bisects the list to find the affected ranges.
func compareReadable(s scanner, shard ids.Shard, list []digested) comparison {
	c, err := compare(s, shard, list)
	switch {
	case err == nil:
		return c
	case len(list) == 1:
		return comparison{other: []span{list[0].span}}
	}
	c = compareReadable(s, shard, list[:len(list)/2])
	rest := compareReadable(s, shard, list[len(list)/2:])
	for _, same := range rest.same {
		c.same = join(c.same, same)
	}
	for _, other := range rest.other {
		c.other = join(c.other, other)
	}
	c.kept += rest.kept
	return c
}

// join appends s to a sorted list of spans, merging it with the last span if the two are adjacent.
func join(list []span, s span) []span {
	if n := len(list); n > 0 && list[n-1].class == s.class && len(s.from) > 0 && bytes.Equal(list[n-1].to, s.from) {
		list[n-1].to = s.to
		return list
	}
	return append(list, s)
}

// collect adds the records of the given key ranges to the batch b, until b reaches the size limit most, in
// bytes. It returns the ranges that did not fit, which the receiving node must request again.
func collect(s scanner, shard ids.Shard, list []span, b *wire.Batch, most int) (left []span, err error) {
	for len(list) > 0 {
		one := list[0]
		full := false
		err := s.Scan(shard, one.class, one.from, one.to, false, func(key, value []byte) bool {
			if len(b.Bytes()) >= most {
				list[0].from = bytes.Clone(key)
				full = true
				return false
			}
			b.Put(one.class, key, value)
			return true
		})
		if err != nil || full {
			return list, err
		}
		list = list[1:]
	}
	return nil, nil
}
