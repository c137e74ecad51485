package searchindex

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/groups"
)

// link records that the managed object id is a member of the group value. Links are sorted by member, and then by group.
type link = cell[ids.Object]

// linkReader returns the cellReader of a shard's group memberships.
func linkReader(s wire.Reader, shard ids.Shard) cellReader[ids.Object] {
	return func(dst []link, from, to []byte) ([]link, error) {
		err := groups.EachMembership(s, shard, from, to, func(member, group ids.Object) { dst = append(dst, link{member, group}) })
		return dst, err
	}
}

// relinked returns the table with the column Groups as of all commits before the call. Unlike device statuses, memberships
// must never be stale, because a filter that excludes a group decides which devices receive an operation. The caller
// must have exclusive access to the slot.
func (r *Roster) relinked(s *slot, shard ids.Shard, t *Table) (*Table, error) {
	links, err := s.links.current(linkReader(r.State, shard))
	isSame := len(links) == len(t.links) && (len(links) == 0 || &links[0] == &t.links[0])
	if err != nil || isSame && t.byGroup != nil {
		return t, err
	}
	return t.withLinks(links), nil
}

// withLinks returns a copy of the table that has the column Groups.
func (t *Table) withLinks(links []link) *Table {
	next := *t
	next.columns |= Groups
	next.links = links
	next.byGroup = sync.OnceValue(func() []uint32 {
		indexes := make([]uint32, len(links))
		for i := range indexes {
			indexes[i] = uint32(i)
		}
		slices.SortFunc(indexes, func(a, b uint32) int { return cmp.Compare(links[a].value, links[b].value) })
		return indexes
	})
	return &next
}

// fewMembers is a number of devices that are quickly looked up in a table of any size.
const fewMembers = 1024

// InGroups is like [Table.All], but skips the devices that are not directly in one of the groups. If the groups have a
// large part of the table, it skips none, because that is faster. The table must have the column Groups.
func (t *Table) InGroups(groups []ids.Object) iter.Seq[*Entry] {
	var members []ids.Object
	byGroup := t.byGroup()
	for _, group := range groups {
		at, _ := slices.BinarySearchFunc(byGroup, group, func(i uint32, g ids.Object) int { return cmp.Compare(t.links[i].value, g) })
		for ; at < len(byGroup) && t.links[byGroup[at]].value == group; at++ {
			members = append(members, t.links[byGroup[at]].id)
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
	for end := min(e.linkAt+nearLinks, len(links)); e.linkAt < end && links[e.linkAt].id < id; {
		e.linkAt++
	}
	if e.linkAt < len(links) && links[e.linkAt].id < id {
		e.linkAt, _ = findCell(links, id)
	}
	for at := e.linkAt; at < len(links) && links[at].id == id; at++ {
		dst = append(dst, links[at].value)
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
	t, err = r.current(s, shard)
	if err == nil {
		t, err = r.relinked(s, shard, t)
	}
	if err != nil {
		return nil, err
	}
	s.table = t
	return t, nil
}
