package roster

import (
	"cmp"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/relations"
)

// link is an object in a group.
type link struct {
	object, group ids.Object
}

func compareLinks(a, b link) int {
	return cmp.Or(cmp.Compare(a.object, b.object), cmp.Compare(a.group, b.group))
}

// linksBetween returns those of a range of keys, in order. Without bounds they are all of the shard.
func linksBetween(s State, shard ids.Shard, from, to []byte) (list []link, err error) {
	err = s.Scan(shard, wire.ClassRelation, from, to, false, func(key, _ []byte) bool {
		if l, ok := relations.ParseKey(key); ok && l.Relation == platform.AssetParents {
			list = append(list, link{l.Object, l.Other})
		}
		return true
	})
	return list, err
}

// relinked is the table with the links as they are now. Unlike a status they must never be old: a filter
// that spares a group decides who gets an operation.
func (t *Table) relinked(s State, shard ids.Shard, writes int64) (_ *Table, err error) {
	next := *t
	next.linkWrites = writes
	next.links, err = linksBetween(s, shard, nil, nil)
	return &next, err
}

// groups are those in which an object is.
func (t *Table) groups(o ids.Object, dst []ids.Object) []ids.Object {
	at, _ := slices.BinarySearchFunc(t.links, link{object: o}, compareLinks)
	for ; at < len(t.links) && t.links[at].object == o; at++ {
		dst = append(dst, t.links[at].group)
	}
	return dst
}
