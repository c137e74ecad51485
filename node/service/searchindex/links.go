package searchindex

import (
	"cmp"
	"context"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/service/groups"
)

// link records that a managed object is a member of a group.
type link struct {
	object, group ids.Object
}

func compareLinks(a, b link) int {
	return cmp.Or(cmp.Compare(a.object, b.object), cmp.Compare(a.group, b.group))
}

// linksBetween returns the shard's group memberships whose keys lie in the range [from, to), in sorted order.
// If both bounds are nil, it returns all memberships in the shard.
func linksBetween(s wire.Reader, shard ids.Shard, from, to []byte) (list []link, err error) {
	err = s.Scan(shard, wire.ClassRelation, from, to, false, func(key, _ []byte) bool {
		if l, ok := groups.ParseKey(key); ok && l.Relation == platform.AssetParents {
			list = append(list, link{l.Object, l.Other})
		}
		return true
	})
	return list, err
}

// relinked returns a copy of the table with the group memberships reloaded from the store. Unlike
// device statuses, memberships must never be stale, because a filter that excludes a group decides
// which devices receive an operation.
func (t *Table) relinked(s wire.Reader, shard ids.Shard, writes int64) (_ *Table, err error) {
	next := *t
	next.linkWrites = writes
	next.links, err = linksBetween(s, shard, nil, nil)
	return &next, err
}

// groups appends the IDs of the groups that contain the object o to dst, and returns the extended
// slice.
func (t *Table) groups(o ids.Object, dst []ids.Object) []ids.Object {
	at, _ := slices.BinarySearchFunc(t.links, link{object: o}, compareLinks)
	for ; at < len(t.links) && t.links[at].object == o; at++ {
		dst = append(dst, t.links[at].group)
	}
	return dst
}

// Texts is like [Roster.Seen] for a caller that needs no device statuses, and so does not wait for them to be read. If
// withGroups is true, the table has the column Groups.
func (r *Roster) Texts(ctx context.Context, shard ids.Shard, withGroups bool) (*Table, error) {
	t, err := r.Table(ctx, shard)
	if err != nil || !withGroups || t.columns&Groups != 0 {
		return t, deadlineToErrCounting(ctx, err)
	}
	s := &r.slots[shard]
	if err := s.take(ctx); err != nil {
		return nil, deadlineToErrCounting(ctx, err)
	}
	defer s.leave()
	linked, err := t.relinked(r.State, shard, s.linkWrites.Load())
	linked.columns |= Groups
	if err == nil && s.table == t {
		s.table = linked
	}
	return linked, err
}
