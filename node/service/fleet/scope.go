package fleet

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/node/api/access"
	"dormouse/node/core/listing"
	"dormouse/node/core/scope"
	"dormouse/node/service/groups"
	"dormouse/node/service/searchindex"
)

var (
	_ scope.Resolver  = (*Fleet)(nil)
	_ scope.Narrower  = (*Fleet)(nil)
	_ scope.Inventory = (*Fleet)(nil)
)

// Narrow returns a *Fleet whose device searches, counts, maps, group tree and lists of objects contain only
// what is in the scope. Methods that read or change one given object are not restricted; scope.Backend
// guards those. Narrow implements scope.Narrower.
func (f *Fleet) Narrow(s *scope.Scope) (any, error) {
	narrowed := *f
	narrowed.scope = s
	return &narrowed, nil
}

// ResolveScope implements scope.Resolver. The assigned groups are read for each call, so deleting one takes
// effect at once. Their subgroups come from a tree that may be groupTreeLife old.
func (f *Fleet) ResolveScope(ctx context.Context, assigned access.DeviceScope) (*scope.Scope, error) {
	roots, err := f.existingGroups(ctx, assigned)
	if err != nil {
		return nil, err
	}
	if len(roots) == 0 {
		return scope.New(nil), nil
	}
	tree, err := f.recentGroupTree(ctx, roots)
	if err != nil {
		return nil, err
	}
	return scope.New(groups.Tree(tree).WithSubgroups(roots)), nil
}

// existingGroups returns those of a user's assigned groups that have not been deleted since they were assigned.
func (f *Fleet) existingGroups(ctx context.Context, assigned access.DeviceScope) ([]ids.Object, error) {
	v := f.request()
	groups, err := listing.Map(ctx, v.state, assigned.Groups(), func(g access.ScopeGroup) ([]ids.Object, error) {
		m, found, err := v.other(g.ID)
		if found && m.Has(isGroup) && m.Created.UnixMilli() == g.Created {
			return []ids.Object{g.ID}, err
		}
		return nil, err
	})
	return slices.Concat(groups...), err
}

// groupTreeLife is how long a node reuses a tenant's group tree for the requests of limited users.
const groupTreeLife = 2 * time.Second

// groupTreeCache holds the recently loaded group trees by tenant. The zero value is ready to use.
type groupTreeCache struct {
	mu    sync.Mutex
	trees map[string]cachedGroupTree
}

type cachedGroupTree struct {
	tree  groupTree
	until time.Time
}

// forget drops a tenant's tree after a change of its groups.
func (c *groupTreeCache) forget(tenant string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.trees, tenant)
}

// recentGroupTree returns all groups of the tenant, whatever the scope of f. It reloads a cached tree that
// has expired or lacks one of the needed groups. The caller must not modify the result.
func (f *Fleet) recentGroupTree(ctx context.Context, needed []ids.Object) (groupTree, error) {
	cache := &f.groupTrees
	tenant := f.whose.tenant
	now := time.Now()
	cache.mu.Lock()
	cached := cache.trees[tenant]
	cache.mu.Unlock()
	if now.Before(cached.until) && !slices.ContainsFunc(needed, cached.tree.lacks) {
		return cached.tree, nil
	}
	unlimited := *f
	unlimited.scope = nil
	tree, err := unlimited.loadGroupTree(ctx)
	if err != nil {
		return nil, err
	}
	cache.mu.Lock()
	defer cache.mu.Unlock()
	maps.DeleteFunc(cache.trees, func(_ string, c cachedGroupTree) bool { return !now.Before(c.until) })
	if cache.trees == nil {
		cache.trees = map[string]cachedGroupTree{}
	}
	if until := now.Add(groupTreeLife); until.After(cache.trees[tenant].until) {
		cache.trees[tenant] = cachedGroupTree{tree, until}
	}
	return tree, nil
}

// scopedGroupTree returns the groups of the scope of f. Parents outside the scope are omitted, so the
// assigned groups appear as topmost groups.
func (f *Fleet) scopedGroupTree(ctx context.Context) (groupTree, error) {
	whole, err := f.recentGroupTree(ctx, nil)
	if err != nil {
		return nil, err
	}
	tree := groupTree{}
	for _, id := range f.scope.Groups() {
		if node, exists := whole[id]; exists {
			node.Parents = f.scope.Intersect(append([]ids.Object{}, node.Parents...))
			tree[id] = node
		}
	}
	return tree, nil
}

// scopeOfRequest returns the scope for the list of groups in a request from another node. A nil list is no limit.
func scopeOfRequest(groups []ids.Object) *scope.Scope {
	if groups == nil {
		return nil
	}
	return scope.New(groups)
}

// InScope implements scope.Inventory.
func (f *Fleet) InScope(_ context.Context, id ids.Object) (bool, error) {
	return f.request().isInScope(id)
}

// EachInScope implements scope.Inventory.
func (f *Fleet) EachInScope(ctx context.Context, objects []ids.Object) ([]bool, error) {
	v := f.request()
	return listing.Map(ctx, v.state, objects, v.isInScope)
}

func (v view) isInScope(id ids.Object) (bool, error) {
	if member, err := v.isMember(v.graph(), id); err != nil || !member {
		return false, err
	}
	_, _, found, err := v.nameOf(id) // a membership can outlast its object for a while
	return found, err
}

// isMember reports whether the object is one of the groups of the view's scope, or directly in one of them.
// It reads the child's side of the relation, which is the authoritative one. The connector device is never
// in a scope, because its operations concern the whole tenant.
func (v view) isMember(g groups.Graph, id ids.Object) (bool, error) {
	if v.scope.HasGroup(id) {
		return true, nil
	}
	groups, err := g.Related(id, platform.AssetParents)
	return v.scope.HasAnyGroup(groups) && !v.isConnector(id), err
}

// showsRelated reports whether the scope includes the object other, to which the object of has the relation
// r. The members of the scope's groups are accepted without a read.
func (v view) showsRelated(of ids.Object, r platform.Relation, other ids.Object) (bool, error) {
	if v.scope == nil || r == platform.ChildAssets && v.scope.HasGroup(of) && !v.isConnector(other) {
		return true, nil
	}
	return v.isMember(v.graph(), other)
}

// eachShownRelated calls visit with those IDs of a stream that pass showsRelated, until visit returns false.
func (v view) eachShownRelated(ctx context.Context, of ids.Object, r platform.Relation, expected int, others *objectStream, visit func(ids.Object) bool) error {
	type entry struct {
		id    ids.Object
		shown bool
	}
	load := func(id ids.Object) (entry, error) {
		shown, err := v.showsRelated(of, r, id)
		return entry{id, shown}, err
	}
	return listing.Each(ctx, v.state, expected, others.Next, load, func(e entry) (bool, error) { return !e.shown || visit(e.id), nil })
}

// PruneReferences implements scope.Inventory.
func (f *Fleet) PruneReferences(ctx context.Context, objects []platform.ManagedObject) error {
	var links []groups.Link
	for i := range objects {
		for r, references := range objects[i].References {
			for _, other := range references {
				links = append(links, groups.Link{Object: objects[i].ID, Relation: platform.Relation(r), Other: other.ID})
			}
		}
	}
	v := f.request()
	shown, err := listing.Map(ctx, v.state, links, func(l groups.Link) (bool, error) { return v.showsRelated(l.Object, l.Relation, l.Other) })
	if err != nil {
		return err
	}
	for i := range objects {
		m := &objects[i]
		for r, references := range m.References {
			if m.References[r], err = v.pruneReferences(ctx, m.ID, platform.Relation(r), references, shown); err != nil {
				return err
			}
			shown = shown[len(references):]
		}
	}
	return nil
}

// pruneReferences returns those references of one relation for which shown is true. A list that was cut off at
// groups.MaxShown is filled up again, because a shorter list means that there are no more references.
func (v view) pruneReferences(ctx context.Context, of ids.Object, r platform.Relation, all []platform.Reference, shown []bool) (kept []platform.Reference, err error) {
	for i, reference := range all {
		if shown[i] {
			kept = append(kept, platform.Reference{ID: reference.ID})
		}
	}
	if len(all) < groups.MaxShown || len(kept) == len(all) {
		return kept, nil
	}
	rest := (&walk{view: v}).others(of, r)
	rest.From = all[len(all)-1].ID + 1
	err = v.eachShownRelated(ctx, of, r, groups.MaxShown, &rest, func(id ids.Object) (more bool) {
		kept = append(kept, platform.Reference{ID: id})
		return len(kept) < groups.MaxShown
	})
	return kept, err
}

// membersPerRead is how many members of a scope one scan of a shard's relations collects.
const membersPerRead = 512

// visitsMembersOnly reports whether the turn takes its candidates from the shard's group memberships instead
// of from all objects, which is much faster for a small scope in a large tenant.
func (t *turn) visitsMembersOnly() bool {
	return t.scope != nil && t.visitsAllKinds() && t.glance.Table == nil
}

// visitsAllKinds reports whether any object of the shard can be a candidate of the turn.
func (t *turn) visitsAllKinds() bool { return t.q.What.IDs == nil && !t.q.Things && !t.files }

// memberRange holds the objects of the scope among a range of a shard's IDs.
type memberRange struct {
	members  []ids.Object
	complete bool // the range extends to the end of the shard
}

// admitsToScope reports whether a candidate of the turn is in the scope. Candidates must arrive in ascending
// order. It also rejects a device that the in-memory table rules out, so that a query for groups by their
// type reads no memberships.
func (t *turn) admitsToScope(id ids.Object) (in bool, err error) {
	if t.scope.HasGroup(id) || t.visitsMembersOnly() {
		return true, nil
	}
	var device *searchindex.Entry
	if t.visitsAllKinds() {
		device = t.glance.Find(id)
	}
	if device == nil { // such candidates are few, so each is looked up
		t.cost += readCost
		return t.isMember(t.graph(), id)
	}
	t.cost++
	if t.q.What.Query.Judge(device) == filter.No {
		return false, nil
	}
	if r := &t.inScope; !r.complete && (len(r.members) == 0 || id > r.members[len(r.members)-1]) {
		r.members, r.complete, err = t.readMembers(id)
	}
	_, in = slices.BinarySearch(t.inScope.members, id)
	return in, err
}

// eachMember calls take with the IDs of the scope's groups and members in the turn's shard, in ascending
// order, until take returns false.
func (t *turn) eachMember(ctx context.Context, take func(ids.Object) (bool, error)) error {
	for from := t.q.From; ; {
		members, complete, err := t.readMembers(from)
		if err != nil {
			return err
		}
		for _, id := range members {
			if more, err := take(id); err != nil || !more || ctx.Err() != nil {
				return errors.Join(err, ctx.Err())
			}
		}
		if complete {
			return nil
		}
		from = members[len(members)-1] + 1
	}
}

// readMembers returns the next objects of the scope in the turn's shard, beginning with the ID from. The
// result complete is false if more may follow.
func (t *turn) readMembers(from ids.Object) (members []ids.Object, complete bool, err error) {
	err = t.state.Scan(t.q.Shard, wire.ClassRelation, wire.ObjectKey(from), nil, false, func(key, _ []byte) bool {
		link, ok := groups.ParseKey(key)
		if ok && link.Relation == platform.AssetParents && t.scope.HasGroup(link.Other) && !t.isConnector(link.Object) {
			members = append(members, link.Object)
		}
		return len(members) < membersPerRead
	})
	complete = len(members) < membersPerRead
	last := ^ids.Object(0)
	if !complete {
		last = members[len(members)-1]
	}
	for _, group := range t.scope.Groups() {
		if from <= group && group <= last && t.env.Shards.OfObject(group) == t.q.Shard {
			members = append(members, group)
		}
	}
	return sortedIDs(members), complete, err
}

// hasVisibleParent reports whether one of an object's parents is in the scope.
func (t *turn) hasVisibleParent(parents []groups.Link) (bool, error) {
	if slices.ContainsFunc(parents, func(l groups.Link) bool { return t.scope.HasGroup(l.Other) }) {
		return true, nil // the usual case needs no read from another shard
	}
	for _, link := range parents {
		if member, err := t.isVisibleParent(link.Other); err != nil || member {
			return member, err
		}
	}
	return false, nil
}

// isVisibleParent reports whether an object of any shard is in the scope. It remembers the result, because many
// candidates of a turn ask about the same parent.
func (t *turn) isVisibleParent(id ids.Object) (bool, error) {
	if visible, known := t.visibleParents[id]; known {
		return visible, nil
	}
	visible, err := t.isMember(t.climb.Graph, id)
	if err != nil {
		return false, err
	}
	if t.visibleParents == nil {
		t.visibleParents = map[ids.Object]bool{}
	}
	t.visibleParents[id] = visible
	return visible, nil
}
