package fleet

import (
	"context"
	"net/url"
	"slices"
	"time"

	"dormouse/actors/gateway"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
)

// Objects lists in the order of the query or, where it has none, of the IDs, which
// is that of the shards. The objects of a shard are selected where it is led.
func (f *Fleet) Objects(ctx context.Context, s filter.Selection, p api.Page) (api.List[platform.ManagedObject], error) {
	w := walk{view: f.request(), what: s, page: p}
	w.lookUp()
	if err := w.parentsOf(s.Parents, s.Child); err != nil {
		return w.list, err
	}
	if err := w.relatedTo(s.RelatedTo, s.By); err != nil {
		return w.list, err
	}
	isSorted := len(s.Query.Order()) > 0
	var cursor, from ids.Object
	var err error
	if !isSorted {
		cursor, err = objectCursor(p.Cursor)
	}
	if !p.Total {
		from = cursor
	}
	if err == nil {
		err = w.membersOf(s.Query.Plan().Groups, from)
	}
	if err != nil {
		return w.list, err
	}
	if isSorted {
		return f.ordered(ctx, w)
	}
	err = w.inOrderOfIDs(ctx, cursor)
	return w.list, err
}

// ObjectsOfType returns the first managed objects of a type, in the order of their IDs. It leaves out the LwM2M devices.
func (f *Fleet) ObjectsOfType(ctx context.Context, objectType string, limit int) (list api.List[platform.ManagedObject], err error) {
	s, err := filter.Language{}.Selection(url.Values{"type": {objectType}})
	if err != nil {
		return list, err
	}
	w := walk{view: f.request(), what: s, page: api.Page{Size: limit}, things: true}
	err = w.inOrderOfIDs(ctx, 0)
	return w.list, err
}

// walk is the way of one list through the shards.
type walk struct {
	view
	what filter.Selection // its IDs are those that can match, nil for all
	page api.Page
	list api.List[platform.ManagedObject]

	parent *groups.Link // of Select
	things bool         // likewise
}

// parentRelations are where a child finds the parents that a parameter asks for.
var parentRelations = map[filter.Relation]platform.Relation{
	filter.ChildAsset: platform.AssetParents, filter.ChildDevice: platform.DeviceParents, filter.ChildAddition: platform.AdditionParents,
}

// parentsOf narrows the IDs to the parents of a child; it is everybody's right to ask for
// those of one that there is not: there are none.
func (w *walk) parentsOf(r filter.Relation, child ids.Object) error {
	if r == filter.NoRelation {
		return nil
	}
	above := []ids.Object{}
	_, found, err := w.object(child, time.Now())
	if err == nil && found {
		var all []groups.Link
		all, err = w.graph().Parents(child)
		for _, l := range all {
			if l.Relation == parentRelations[r] {
				above = append(above, l.Other)
			}
		}
	}
	w.narrow(above)
	return err
}

// lookUp narrows the IDs to those that a query asks for: it names objects by their
// id, or devices by their endpoint. The object of a device is found by arithmetic. It also notices a query that rules
// out all devices.
func (w *walk) lookUp() {
	plan := w.what.Query.Plan()
	w.things = slices.Contains(plan.Lacks, "lwm2mEndpoint")
	if texts, named := plan.Texts["id"]; named {
		var list []ids.Object
		for _, text := range texts {
			if id, err := ids.ParseObject(text); err == nil {
				list = append(list, id)
			}
		}
		w.narrow(list)
	}
	if names, named := plan.Texts["lwm2mEndpoint"]; named {
		var list []ids.Object
		for _, name := range names {
			for _, id := range gateway.EndpointsNamed(w.env.Key, w.env.Shards, name) {
				list = append(list, id.Object())
			}
		}
		w.narrow(list)
	}
}

// narrow leaves those IDs that are in both lists.
func (w *walk) narrow(list []ids.Object) {
	both := []ids.Object{}
	allowed := sortedIDs(w.what.IDs)
	for _, id := range sortedIDs(list) {
		if _, isAllowed := slices.BinarySearch(allowed, id); isAllowed || w.what.IDs == nil {
			both = append(both, id)
		}
	}
	w.what.IDs = both
}

// inOrderOfIDs fills the page with what comes behind the cursor.
func (w *walk) inOrderOfIDs(ctx context.Context, cursor ids.Object) error {
	q := Select{Behind: cursor, Total: w.page.Total}
	from := cursor
	if w.page.Total {
		from = 0
	}
	skip, last, bytes := w.page.Skip, ids.Object(0), 0
	if w.page.Cursor != "" {
		skip = 0
	}
	return w.turns(ctx, q, from, func(q *Select) {
		q.Skip, q.Limit = skip, w.page.Size-len(w.list.Items)
		if w.page.MaxBytes > 0 && bytes >= w.page.MaxBytes {
			q.Limit = 0
		}
	}, func(found Selected) (more bool) {
		skip -= found.Skipped
		w.list.Items = append(w.list.Items, found.Objects...)
		for i := range found.Objects {
			bytes += sizeOf(&found.Objects[i])
		}
		if n := len(w.list.Items); n > 0 {
			last = w.list.Items[n-1].ID
		}
		if found.Later > 0 {
			w.list.Cursor, w.list.Cut = last.String(), len(w.list.Items) < w.page.Size
		}
		if w.page.Total {
			w.list.Total += found.Before + found.Skipped + int64(len(found.Objects)) + found.Later
		}
		return w.page.Total || found.Later == 0
	})
}

// turns goes through the shards from an ID on, each in as many turns as it takes:
// before each, set says what is still wanted. false of take ends them.
func (w *walk) turns(ctx context.Context, q Select, from ids.Object, set func(*Select), take func(Selected) (more bool)) error {
	q.Tenant, q.From, q.What, q.Parent = w.whose.tenant, from, w.what, w.parent
	q.Things, q.Scope, q.ParentsOnly = w.things, w.scope.Groups(), w.skipsChildren
	shards := listing.ShardRange(w.env.Shards.OfObject(from), ids.Shard(w.env.Shards))
	if w.what.IDs != nil {
		shards = slices.DeleteFunc(shards, func(shard ids.Shard) bool { return len(w.inShard(shard)) == 0 })
	}
	type firstTurn struct {
		asked Select
		found Selected
	}
	set(&q)
	ask := listing.AskInOrder[firstTurn]
	if q.Best > 0 || w.what.IDs != nil && len(w.what.IDs) <= q.Limit {
		ask = listing.AskAllInOrder[firstTurn]
	}
	return ask(w.state, shards, func(shard ids.Shard) (t firstTurn, err error) {
		t.asked = q
		t.asked.Shard, t.asked.What.IDs = shard, w.inShard(shard)
		t.found, err = w.oneTurn(ctx, t.asked)
		return t, err
	}, func(t firstTurn) (more bool, err error) {
		wanted := t.asked
		if set(&wanted); !t.found.adjust(&wanted) {
			t.found, err = w.oneTurn(ctx, wanted)
		}
		for err == nil && take(t.found) {
			if wanted.From = t.found.Next; wanted.From == 0 {
				set(&q)
				return true, nil
			}
			set(&wanted)
			t.found, err = w.oneTurn(ctx, wanted)
		}
		return false, err
	})
}

// adjust converts the result of a turn that was asked for before the results of earlier shards were known. These may
// have lowered Skip and Limit since. It returns false if the turn has skipped objects that are now wanted.
func (s *Selected) adjust(wanted *Select) bool {
	if s.Skipped > wanted.Skip {
		return false
	}
	if surplus := len(s.Objects) - wanted.Limit; surplus > 0 {
		s.Objects, s.Later = s.Objects[:wanted.Limit], s.Later+int64(surplus)
	}
	return true
}

// inShard are the IDs of the walk that lie in a shard.
func (w *walk) inShard(shard ids.Shard) (list []ids.Object) {
	for _, id := range w.what.IDs {
		if w.env.Shards.OfObject(id) == shard {
			list = append(list, id)
		}
	}
	return list
}

// oneTurn is made where the shard is led, or through the shard's records if the state is no Selector.
func (v view) oneTurn(ctx context.Context, q Select) (Selected, error) {
	if s, ok := v.state.(Selector); ok {
		return s.Select(ctx, q)
	}
	return v.turn(ctx, q)
}

// objectCursor is the ID behind which a list goes on, 0 for none.
func objectCursor(cursor string) (ids.Object, error) {
	if cursor == "" {
		return 0, nil
	}
	id, err := ids.ParseObject(cursor)
	if err != nil {
		return 0, api.Refuse(api.ErrBadRequest, "The cursor %q is not valid for this list.", cursor)
	}
	return id, nil
}
