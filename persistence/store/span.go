package store

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// keySpan is the range [from, to) of physical keys.
type keySpan struct{ from, to []byte }

// after returns the smallest key that is greater than key.
func after(key []byte) []byte { return append(bytes.Clone(key), 0) }

func spanOfTable(t pebble.SSTableInfo) keySpan {
	if t.Largest.IsExclusiveSentinel() {
		return keySpan{t.Smallest.UserKey, t.Largest.UserKey}
	}
	return keySpan{t.Smallest.UserKey, after(t.Largest.UserKey)}
}

func spanOfClass(shard ids.Shard, class wire.Class) keySpan {
	return keySpan{appendKey(nil, shard, class, nil), appendEnd(nil, shard, class, nil)}
}

func (s keySpan) isEmpty() bool { return bytes.Compare(s.from, s.to) >= 0 }

func (s keySpan) contains(key []byte) bool {
	return bytes.Compare(s.from, key) <= 0 && bytes.Compare(key, s.to) < 0
}

func (s keySpan) intersect(other keySpan) keySpan {
	if bytes.Compare(other.from, s.from) > 0 {
		s.from = other.from
	}
	if bytes.Compare(other.to, s.to) < 0 {
		s.to = other.to
	}
	return s
}

// spanPart is the part of a span that lies in one class of one shard.
type spanPart struct {
	keySpan
	shard ids.Shard
	class wire.Class
}

// split divides a span by class and shard. It leaves out the store's own records.
func (s keySpan) split(shards ids.Shards) (parts []spanPart) {
	all := shards.All()
	for class := max(wire.Class(s.from[0]), 1); storable(class) && class <= wire.Class(s.to[0]); class++ {
		for _, shard := range all {
			if part := s.intersect(spanOfClass(shard, class)); !part.isEmpty() {
				parts = append(parts, spanPart{part, shard, class})
			}
		}
	}
	return parts
}
