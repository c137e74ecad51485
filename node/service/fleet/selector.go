package fleet

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

// Selector is a State that selects objects where their shard is led, so that only
// what is wanted travels.
type Selector interface {
	// Select carries out one turn.
	Select(ctx context.Context, q Select) (Selected, error)
}

// Select is one turn through the objects of a shard, in the order of their IDs.
type Select struct {
	Shard ids.Shard
	// Tenant is whose objects, by the name that records have for it.
	Tenant string
	// What is wanted; where it has IDs, those of the shard, and no others are read.
	What filter.Selection
	// Parent, where set, is one that the objects must have: its Relation and Other say so.
	Parent *groups.Link
	Things bool       // no devices
	From   ids.Object // the turn begins here
	// Behind is where the list begins, 0 for its beginning: what comes up to here is
	// counted alone.
	Behind ids.Object
	Skip   int64 // objects behind that are counted alone, too
	Limit  int   // of objects that are shown, 0 to platform.MaxPageSize
	Total  bool  // go on counting behind the limit

	// Best is set where the list has an order: the turn tells the ranks of the best
	// objects, at most that many, and neither Behind nor Skip nor Limit say anything.
	Best int
	// After is where the page begins, Worst one that is not worth telling; nil for none.
	After, Worst *Rank

	// Scope restricts the turn to these groups and the objects that are directly in them. If it is nil,
	// there is no restriction.
	Scope []ids.Object
	// ParentsOnly allows the turn to omit the references to the objects' children, which saves reading them. A list
	// of all groups may then have only their IDs, names and parent assets.
	ParentsOnly bool
}

// Selected is what a turn found.
type Selected struct {
	Objects                []platform.ManagedObject
	Before, Skipped, Later int64 // up to Behind; skipped; behind the limit, 1 at most without Total
	Next                   ids.Object
	// Of a list that has an order: the best in their order, how many objects matched,
	// and how many of these come after After.
	Best            []Rank
	Matched, Passed int64
}

// Bounds of a turn. One that reaches them ends, and Next is where to go on.
const (
	turnCost  = 32768 // of which a key is 1
	readCost  = 16    // of an object that is read
	turnBytes = 256 << 10
	turnTime  = 250 * time.Millisecond
)

// SelectFrom is a turn through a state that has the shard.
func (f *Fleet) SelectFrom(ctx context.Context, state wire.Reader, q Select) (Selected, error) {
	v := f.view
	v.state, v.whose, v.scope = state, whose{tenant: q.Tenant}, scopeOfRequest(q.Scope)
	return v.turn(ctx, q)
}

// turn is Select at work.
type turn struct {
	view
	q          Select
	now        time.Time
	ranks      ranks
	key        []filter.Value // reusable memory for a sort key
	encodedKey []byte         // reusable memory for its encoding
	current    candidate      // reusable memory for the object that is examined
	cost       int
	bytes      int
	counts     bool // what is not shown need not be read
	climb      groups.Climb
	files      bool               // binaries are wanted, which are few among many and have an index
	glance     searchindex.Cursor // without a table where none helps

	hasRoster bool // there is a roster, and the turn reads the store that it follows

	visibleParents map[ids.Object]bool // see isVisibleParent
	ancestorsUpTo  ids.Object          // see preloadAncestors
	inScope        memberRange         // see admitsToScope
	Selected
}

func (v view) turn(ctx context.Context, q Select) (Selected, error) {
	t := &turn{view: v, q: q, now: time.Now(), ranks: ranks{query: q.What.Query, most: q.Best},
		climb: groups.Climb{Graph: groups.Graph{State: listing.Request(v.whole), Shards: v.env.Shards}, Through: down}}
	t.counts = t.isUnfiltered() && v.counts()
	t.hasRoster = v.roster != nil && v.state == v.env.State
	t.files = q.What.IDs == nil && slices.Contains(q.What.Query.Plan().Has, platform.IsBinary)
	if t.listsGroupTree() {
		err := t.listGroupOutlines(ctx)
		return t.Selected, err
	}
	if t.mayOnlyCount() {
		isDone, err := t.countShard(ctx)
		if isDone || err != nil {
			return t.Selected, err
		}
	}
	if err := t.loadTableIfUseful(ctx); err != nil {
		return Selected{}, err
	}
	cursor, done := wire.Cursor(t.state, q.Shard)
	defer done()
	t.state = cursor
	t.Objects = slices.Grow(t.Objects, min(len(q.What.IDs), q.Limit))
	err := t.each(ctx, func(id ids.Object) (more bool, err error) {
		if t.spent() {
			t.Next = id
			return false, nil
		}
		return t.take(id)
	})
	t.Best = t.ranks.sorted()
	return t.Selected, err
}

// isUnfiltered reports whether the turn lists all of the tenant's objects in the order of their IDs.
func (t *turn) isUnfiltered() bool {
	q := &t.q
	return q.What.IDs == nil && q.What.All() && !q.What.OnlyRoots && q.Parent == nil && q.Best == 0 && t.scope == nil
}

func (t *turn) spent() bool {
	return t.cost >= turnCost || t.bytes >= turnBytes || t.cost > 0 && t.cost%(64*readCost) < readCost && time.Since(t.now) > turnTime
}

// each visits what there may be.
func (t *turn) each(ctx context.Context, take func(ids.Object) (bool, error)) error {
	if t.visitsMembersOnly() {
		return t.eachMember(ctx, take)
	}
	if t.files {
		return eachObject(ctx, []idSource{&objectStream{State: t.state, Shard: t.q.Shard, Class: wire.ClassBinary, From: t.q.From}}, take)
	}
	if names, isNamed := t.namesOfThings(); isNamed {
		return t.eachNamed(ctx, names, take)
	}
	if t.q.What.IDs == nil && t.q.Things {
		return eachObject(ctx, []idSource{t.nonDeviceIDs(t.q.Shard, t.q.From)}, take)
	}
	if t.q.What.IDs == nil {
		streams := []idSource{stream(t.view, t.q.Shard, wire.ClassObject, t.q.From)}
		switch {
		case t.whose.scattered(): // whose index has devices, too
		case t.glance.Table != nil:
			streams = append(streams, searchindex.NewStream(t.glance.Table, t.q.From))
		default:
			streams = append(streams, stream(t.view, t.q.Shard, wire.ClassRegistration, t.q.From))
		}
		return eachObject(ctx, streams, take)
	}
	return t.eachOf(ctx, sortedIDs(t.q.What.IDs), take)
}

// eachOf visits those of the sorted IDs that belong to the turn.
func (t *turn) eachOf(ctx context.Context, sorted []ids.Object, take func(ids.Object) (bool, error)) error {
	for _, id := range sorted {
		if id < t.q.From || t.env.Shards.OfObject(id) != t.q.Shard {
			continue
		}
		if more, err := take(id); err != nil || !more || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
	}
	return nil
}

// sortedIDs has each ID once.
func sortedIDs(list []ids.Object) []ids.Object {
	list = slices.Clone(list)
	slices.Sort(list)
	return slices.Compact(list)
}

// take looks at one object; false ends the turn, and the list of this shard.
func (t *turn) take(id ids.Object) (more bool, err error) {
	if in, err := t.admitsToScope(id); err != nil || !in {
		return true, err
	}
	behind := id > t.q.Behind
	full := len(t.Objects) == t.q.Limit
	if t.counts && (!behind || t.Skipped < t.q.Skip || full) {
		t.cost++
		return t.note(behind, full), nil
	}
	if more, done := t.matchFromTable(id, behind, full); done {
		t.cost++
		return more, nil
	}
	t.cost += readCost
	o, found, err := t.candidate(id)
	if err != nil || !found || !o.matches(&t.q.What) {
		return true, err
	}
	if in, err := t.related(id); err != nil || !in || o.failed != nil {
		return true, errors.Join(err, o.failed)
	}
	if t.q.Best > 0 {
		t.rank(o, id)
		return true, nil
	}
	if !behind || t.Skipped < t.q.Skip || full {
		return t.note(behind, full), nil
	}
	if t.q.What.NamesOnly {
		t.Objects = append(t.Objects, platform.ManagedObject{ID: id, Name: o.name()})
		t.bytes += sizeOf(&t.Objects[len(t.Objects)-1])
		return true, nil
	}
	m := o.shown()
	if m.References, err = t.references(id); err != nil {
		return false, err
	}
	t.Objects = append(t.Objects, *m)
	t.bytes += sizeOf(m)
	return true, nil
}

// references reads the references that an object is shown with.
func (t *turn) references(id ids.Object) (all platform.References, err error) {
	if !t.q.ParentsOnly {
		return t.graph().References(id)
	}
	parents, err := t.graph().Parents(id)
	for _, l := range parents {
		all[l.Relation] = append(all[l.Relation], platform.Reference{ID: l.Other})
	}
	return all, err
}

// related applies what is asked of the object's parents.
func (t *turn) related(id ids.Object) (bool, error) {
	if l := t.q.Parent; l != nil {
		stamp, err := t.graph().Stamp(groups.Link{Object: id, Relation: l.Relation, Other: l.Other})
		if err != nil || stamp == 0 {
			return false, err
		}
	}
	if !t.q.What.OnlyRoots {
		return true, nil
	}
	parents, err := t.graph().Parents(id)
	if err != nil {
		return false, err
	}
	isChild, err := t.hasVisibleParent(parents)
	return !isChild, err
}

// down are the relations by which an object is in the hierarchy of another.
func down(r platform.Relation) bool { return r != platform.AdditionParents }

// note counts an object that is not shown.
func (t *turn) note(behind, full bool) (more bool) {
	switch {
	case !behind:
		t.Before++
	case t.Skipped < t.q.Skip:
		t.Skipped++
	default:
		t.Later++
		return t.q.Total || !full
	}
	return true
}

// rank gives an object its place among the best.
func (t *turn) rank(o filter.Object, id ids.Object) {
	t.key = t.q.What.Query.AppendSortKeyOf(t.key[:0], o)
	r := Rank{Key: t.key, ID: id}
	t.Matched++
	if t.q.After != nil && t.ranks.compare(r, *t.q.After) <= 0 {
		return
	}
	t.Passed++
	if t.q.Worst != nil && t.ranks.compare(r, *t.q.Worst) >= 0 {
		return
	}
	if worst := t.ranks.worst(); worst != nil && t.ranks.compare(r, *worst) >= 0 {
		return
	}
	r.Key = slices.Clone(r.Key)
	t.ranks.add(r)
	t.encodedKey = filter.AppendSortKey(t.encodedKey[:0], r.Key)
	t.bytes += len(t.encodedKey) + 8
}

// sizeOf is about what an object takes.
func sizeOf(m *platform.ManagedObject) int {
	n := 128 + len(m.Type) + len(m.Name) + len(m.Owner)
	for _, f := range m.Fragments {
		n += len(f.Name) + len(f.Raw)
	}
	for _, list := range m.References {
		n += 32 * len(list)
	}
	return n
}
