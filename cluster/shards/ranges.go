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

// digest is a SHA-256 hash of the records in a key range, truncated to 16 bytes. A simple checksum would be too weak,
// because devices control the contents of records.
type digest [16]byte

// digested is a key range together with the hash of its records.
type digested struct {
	span
	sum digest
}

// spanHasher hashes the records of one key range after another, reusing its buffer. The hash covers the length-prefixed
// key and value of each record.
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

// maxRanges limits the number of key ranges whose hashes are sent in one response of a snapshot transfer.
const maxRanges = 4096

// divide splits a shard's records into key ranges and hashes each, so that another node can find where its copy
// differs. The argument grain is the approximate size of a range, and the argument most limits the bytes read in one
// call. It also returns the position at which to continue, which is zero at the end of the shard.
func divide(m wire.Scanner, shard ids.Shard, from place, grain, most int) (list []digested, next place, err error) {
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

// comparison lists the key ranges in which the local copy of a shard equals another node's copy, and those in which it
// differs. Adjacent ranges with the same result are merged.
type comparison struct {
	same, other []span
	kept        int // local bytes in the equal ranges
}

// compare checks another node's hashes of key ranges against the local records. It returns which ranges are equal and
// which differ.
func compare(s wire.Scanner, shard ids.Shard, list []digested) (c comparison, err error) {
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

// compareReadable checks another node's hashes of key ranges against the local records, and returns which ranges are
// equal and which differ. An unreadable range counts as different, so that damaged data is fetched again.
func compareReadable(s wire.Scanner, shard ids.Shard, list []digested) comparison {
	c, err := compare(s, shard, list)
	switch {
	case err == nil:
		return c
	case len(list) == 1:
		return comparison{other: []span{list[0].span}}
	}
	// Bisect the list to find the ranges that cannot be read.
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

// collect copies the records of the given key ranges into b, until b reaches the given size in bytes. It returns the
// ranges that remain to be copied.
func collect(s wire.Scanner, shard ids.Shard, list []span, b *wire.Batch, most int) (left []span, err error) {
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
