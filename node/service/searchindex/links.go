package searchindex

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"dormouse/codec/ids"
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
	err = groups.EachMembership(s, shard, from, to, func(member, group ids.Object) { list = append(list, link{member, group}) })
	return list, err
}

// relinked returns a copy of the table with the group memberships reloaded from the store. Unlike
// device statuses, memberships must never be stale, because a filter that excludes a group decides
// which devices receive an operation.
func (t *Table) relinked(s wire.Reader, shard ids.Shard, writes int64) (_ *Table, err error) {
	next := *t
	next.linkWrites = writes
	next.links, err = linksBetween(s, shard, nil, nil)
	if slices.Equal(next.links, t.links) {
		return &next, err
	}
	next.byGroup = make([]uint32, len(next.links))
	for i := range next.byGroup {
		next.byGroup[i] = uint32(i)
	}
	slices.SortFunc(next.byGroup, func(a, b uint32) int { return cmp.Compare(next.links[a].group, next.links[b].group) })
	return &next, err
}

// fewMembers is a number of devices that are quickly looked up in a table of any size.
const fewMembers = 1024

// InGroups is like [Table.All], but skips the devices that are not directly in one of the groups. If the groups have a
// large part of the table, it skips none, because that is faster. The table must have the column Groups.
func (t *Table) InGroups(groups []ids.Object) iter.Seq[*Entry] {
	var members []ids.Object
	for _, group := range groups {
		at, _ := slices.BinarySearchFunc(t.byGroup, group, func(i uint32, g ids.Object) int { return cmp.Compare(t.links[i].group, g) })
		for ; at < len(t.byGroup) && t.links[t.byGroup[at]].group == group; at++ {
			members = append(members, t.links[t.byGroup[at]].object)
		}
		if len(members) > max(fewMembers, len(t.rows)/4) {
			return t.All()
		}
	}
	slices.Sort(members)
	members = slices.Compact(members)
	return func(yield func(*Entry) bool) {
		cursor := Cursor{Table: t}
		for _, id := range members {
			e := cursor.Find(id)
			if e != nil && !yield(e) {
				return
			}
		}
	}
}

// nearLinks is how far beyond the memberships of the previous device those of the next one are expected.
const nearLinks = 4

// appendGroups appends the IDs of the groups that contain the device to dst, and returns the extended slice. It needs no
// search while the Entry advances through all rows.
func (e *Entry) appendGroups(dst []ids.Object) []ids.Object {
	links := e.table.links
	id := e.ID()
	for end := min(e.linkAt+nearLinks, len(links)); e.linkAt < end && links[e.linkAt].object < id; {
		e.linkAt++
	}
	if e.linkAt < len(links) && links[e.linkAt].object < id {
		e.linkAt, _ = slices.BinarySearchFunc(links, link{object: id}, compareLinks)
	}
	for at := e.linkAt; at < len(links) && links[at].object == id; at++ {
		dst = append(dst, links[at].group)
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
