package searchindex

import (
	"context"
	"iter"
	"slices"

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
	if err != nil || isSame && t.columns&Groups != 0 {
		return t, err
	}
	next := *t
	next.columns |= Groups
	next.links = links
	return &next, nil
}

// InGroups is like [Table.All], but skips the devices that are not directly in one of the groups. The table must have the
// column Groups. A pass over its memberships takes a few nanoseconds for each, which is less than keeping them sorted by group.
func (t *Table) InGroups(groups []ids.Object) iter.Seq[*Entry] {
	var members []ids.Object
	groups = slices.Sorted(slices.Values(groups))
	for _, l := range t.links {
		if _, isWanted := slices.BinarySearch(groups, l.value); isWanted {
			members = append(members, l.id)
		}
	}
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
