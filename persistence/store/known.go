package store

import (
	"bytes"
	"cmp"
	"slices"

	"dormouse/codec/wire"
)

const (
	// maxKnownValue is the length of the longest value that is remembered.
	maxKnownValue = 2 << 10
	// maxKnownOfScan limits the records of one scan that are remembered, or served from memory.
	maxKnownOfScan = 32
	// spanOverhead is the memory of a span without its keys and its value.
	spanOverhead = 96
)

// endOfClass is the upper bound of a span that reaches to the last key of its class. Every empty bound has this meaning.
var endOfClass []byte

// isBelow reports whether a key is below an upper bound, which may be endOfClass.
func isBelow(key, bound []byte) bool { return len(bound) == 0 || bytes.Compare(key, bound) < 0 }

// successor returns the smallest key above the given one, in memory of its own.
func successor(key []byte) []byte { return append(append(make([]byte, 0, len(key)+1), key...), 0) }

// knownSpan is a range of keys that has no record, except possibly at its first key. The bytes are never modified, so
// they can be used without a lock.
type knownSpan struct {
	key, until []byte
	value      []byte
	hasRecord  bool
}

func (s *knownSpan) size() int { return spanOverhead + len(s.key) + len(s.until) + len(s.value) }

// knownSpans is what is known about one class of records in one shard. The spans are sorted, and do not overlap.
type knownSpans []rankedSpan

// rankedSpan has the first bytes of a span's key beside the pointer, so that a search rarely has to follow one.
type rankedSpan struct {
	*knownSpan
	rank uint64
}

func ranked(s *knownSpan) rankedSpan { return rankedSpan{s, firstBytes(s.key)} }

// locate returns the index of the span that contains a key, or else that of the next span.
func (k knownSpans) locate(key []byte) (at int, isKnown bool) {
	at, isKnown = slices.BinarySearchFunc(k, firstBytes(key), func(s rankedSpan, rank uint64) int {
		if s.rank != rank {
			return cmp.Compare(s.rank, rank)
		}
		return bytes.Compare(s.key, key)
	})
	if !isKnown && at > 0 && isBelow(key, k[at-1].until) {
		return at - 1, true
	}
	return at, isKnown
}

// get returns the value of a key, if the key lies in a span.
func (k knownSpans) get(key []byte) (value []byte, found, isKnown bool) {
	at, isKnown := k.locate(key)
	if isKnown && k[at].hasRecord && bytes.Equal(k[at].key, key) {
		return k[at].value, true, true
	}
	return nil, false, isKnown
}

// records returns the records of a range in ascending order, if the spans cover all of it.
func (k knownSpans) records(from, to []byte) (list []knownSpan, isKnown bool) {
	at, isKnown := k.locate(from)
	for ; isKnown && len(list) <= maxKnownOfScan; at++ {
		s := k[at]
		if s.hasRecord && bytes.Compare(s.key, from) >= 0 && isBelow(s.key, to) {
			list = append(list, *s.knownSpan)
		}
		if len(s.until) == 0 || !isBelow(s.until, to) {
			return list, true
		}
		isKnown = at+1 < len(k) && bytes.Equal(k[at+1].key, s.until)
	}
	return nil, false
}

// nextKnown returns the first key from the given one on that lies in a span, or endOfClass.
func (k knownSpans) nextKnown(key []byte) []byte {
	at, isKnown := k.locate(key)
	switch {
	case isKnown:
		return key
	case at < len(k):
		return k[at].key
	}
	return endOfClass
}

// replace makes the given spans all that is known about the range [from, to), and returns by how much the memory has grown.
func (k *knownSpans) replace(from, to []byte, spans ...*knownSpan) (growth int) {
	all := *k
	first, _ := all.locate(from)
	end := first
	for ; end < len(all) && isBelow(all[end].key, to); end++ {
		growth -= all[end].size()
	}
	with := make([]rankedSpan, 0, 4)
	if first < end && bytes.Compare(all[first].key, from) < 0 {
		before := *all[first].knownSpan
		before.until = from
		with = append(with, ranked(&before))
	}
	for _, s := range spans {
		with = append(with, ranked(s))
	}
	if first < end && len(to) > 0 && isBelow(to, all[end-1].until) {
		with = append(with, ranked(&knownSpan{key: to, until: all[end-1].until}))
	}
	for _, s := range with {
		growth += s.size()
	}
	*k = slices.Replace(all, first, end, with...)
	return growth
}

// apply keeps the spans true after a write, and returns by how much the memory has grown.
func (k *knownSpans) apply(w wire.Write) (growth int) {
	at, isKnown := k.locate(w.Key)
	switch {
	case w.Kind == wire.DeleteRange:
		for ; at < len(*k) && isBelow((*k)[at].key, w.Value); at++ {
			if bytes.Compare((*k)[at].key, w.Key) >= 0 {
				growth += (*k)[at].dropRecord()
			}
		}
	case !isKnown:
	case w.Kind == wire.Put:
		next := successor(w.Key)
		key := next[:len(w.Key)]
		if len(w.Value) > maxKnownValue {
			return k.replace(key, next)
		}
		until := (*k)[at].until
		return k.replace(key, until, &knownSpan{key, until, bytes.Clone(w.Value), true})
	case bytes.Equal((*k)[at].key, w.Key):
		return (*k)[at].dropRecord()
	}
	return growth
}

func (s *knownSpan) dropRecord() (growth int) {
	growth = -len(s.value)
	s.value, s.hasRecord = nil, false
	return growth
}
