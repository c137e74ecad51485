package groups

import (
	"encoding/binary"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Stamp tells a relation from another one between the same objects, and has the time
// at which it was made. Zero is none.
type Stamp uint64

// NewStamp draws one.
func NewStamp(now time.Time, random uint32) Stamp {
	return Stamp(now.UnixMilli())<<16 | Stamp(random&0xffff)
}

// Made is when the relation was.
func (s Stamp) Made() time.Time { return time.UnixMilli(int64(s >> 16)) }

// Append appends the value of a record.
func (s Stamp) Append(dst []byte) []byte { return binary.BigEndian.AppendUint64(dst, uint64(s)) }

// ParseStamp reads it; bytes that are none are zero.
func ParseStamp(b []byte) Stamp {
	if len(b) != 8 {
		return 0
	}
	return Stamp(binary.BigEndian.Uint64(b))
}

// Link is a relation from one end.
type Link struct {
	Object   ids.Object        `json:"object"`
	Relation platform.Relation `json:"relation"`
	Other    ids.Object        `json:"other"`
}

// Reverse is the same relation from the other end.
func (l Link) Reverse() Link { return Link{l.Other, l.Relation.Reverse(), l.Object} }

// keyLength is that of object(8) relation(1) other(8).
const keyLength = 17

// Prefix begins the keys of an object's relations of one kind.
func Prefix(o ids.Object, r platform.Relation) []byte {
	return append(o.Append(make([]byte, 0, keyLength)), byte(r))
}

// Key is that of the record in the shard of l.Object.
func (l Link) Key() []byte { return l.Other.Append(Prefix(l.Object, l.Relation)) }

// ParseKey reads what Key wrote.
func ParseKey(key []byte) (l Link, ok bool) {
	if len(key) != keyLength || platform.Relation(key[8]) > platform.AdditionParents {
		return Link{}, false
	}
	return Link{ids.Object(binary.BigEndian.Uint64(key)), platform.Relation(key[8]), ids.Object(binary.BigEndian.Uint64(key[9:]))}, true
}

// Drop removes all records of an object.
func Drop(b *wire.Batch, o ids.Object) {
	key := wire.ObjectKey(o)
	b.DeleteRange(wire.ClassRelation, key, wire.PrefixEnd(key))
}
