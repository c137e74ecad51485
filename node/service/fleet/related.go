package fleet

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
)

// Related implements api.Relations: the IDs as they lie at this end, the objects from
// where they are. One that has gone in between is left out.
func (f *Fleet) Related(ctx context.Context, of ids.Object, r platform.Relation, p api.Page) (list api.List[platform.ManagedObject], err error) {
	w := walk{view: f.request(), page: p}
	if _, found, err := w.object(of, time.Now()); err != nil || !found {
		return list, missing(err, found, of)
	}
	cursor, err := objectCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	ends := api.List[Rank]{}
	pager := listing.Pager[Rank]{Page: p, List: &ends}
	others := w.others(of, r)
	if !p.Total {
		others.From = cursor
	}
	err = w.eachShownRelated(ctx, of, r, listing.Expected(p), &others, func(id ids.Object) (more bool) {
		if p.Cursor != "" && id <= cursor {
			return pager.Before()
		}
		return pager.Add(Rank{ID: id}, id.String)
	})
	if err != nil {
		return list, err
	}
	if !r.Parents() { // this end may name some that are none
		w.parent = &groups.Link{Relation: r.Reverse(), Other: of}
	}
	w.list.Cursor, w.list.Total = ends.Cursor, ends.Total
	err = w.show(ctx, ends.Items, func(r Rank) string { return r.ID.String() })
	return w.list, err
}

// maxNarrowed is how many related objects a query reads by their IDs. With more it goes
// through all shards.
const maxNarrowed = 2000

// relatedTo narrows a walk to the other end of an object's relation; of is 0 for no such wish.
func (w *walk) relatedTo(of ids.Object, r platform.Relation) error {
	if of == 0 {
		return nil
	}
	if _, found, err := w.object(of, time.Now()); err != nil || !found {
		return missing(err, found, of)
	}
	if !r.Parents() {
		w.parent = &groups.Link{Relation: r.Reverse(), Other: of}
	}
	others := w.others(of, r)
	for list := []ids.Object{}; len(list) <= maxNarrowed; list = append(list, others.Take()) {
		if _, more, err := others.Head(); err != nil || !more {
			w.narrow(list)
			return err
		}
	}
	return nil
}

const (
	// maxMembers is the number of a group's members up to which a query reads them by their IDs. A larger group is a
	// considerable part of the fleet, so going through all devices fills a page sooner than listing the members.
	maxMembers = 20_000
	// maxMembersPerShard is the number of IDs that another node accepts in one turn.
	maxMembersPerShard = platform.MaxPageSize
)

// membersOf narrows a walk to the objects from the given ID on that the parents list as their children, unless they are
// too many. The query still has to test each of them, because a parent may list an object that has left it.
func (w *walk) membersOf(parents []ids.Object, from ids.Object) error {
	if parents == nil || w.what.IDs != nil {
		return nil
	}
	var streams []*objectStream
	for _, parent := range sortedIDs(parents) {
		for _, r := range []platform.Relation{platform.ChildAssets, platform.ChildAdditions} {
			children := w.others(parent, r)
			children.From = from
			streams = append(streams, &children)
		}
	}
	next := listing.Concat(streams)
	inShard := make([]int, w.env.Shards)
	for members := []ids.Object{}; len(members) <= maxMembers; {
		id, found, err := next()
		if err != nil || !found {
			w.narrow(members)
			return err
		}
		members = append(members, id)
		shard := w.env.Shards.OfObject(id)
		inShard[shard]++
		if inShard[shard] > maxMembersPerShard {
			break
		}
	}
	return nil
}

// others are the IDs at the other end of a relation, as this end has them.
func (w *walk) others(of ids.Object, r platform.Relation) listing.Stream[ids.Object] {
	return listing.Stream[ids.Object]{State: w.state, Shard: w.env.Shards.OfObject(of), Class: wire.ClassRelation, Prefix: groups.Prefix(of, r)}
}
