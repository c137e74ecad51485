package fleet

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/groups"
)

// groupTree holds the device groups of a tenant by ID.
type groupTree map[ids.Object]groupNode

type groupNode = groups.Group

func (t groupTree) lacks(id ids.Object) bool {
	_, known := t[id]
	return !known
}

// withAncestors returns the IDs of the groups and of all their ancestors, each once. It omits objects that are not
// in the tree.
func (t groupTree) withAncestors(groups []ids.Object) (all []ids.Object) {
	seen := map[ids.Object]bool{}
	for queue := slices.Clone(groups); len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		node, known := t[id]
		if !known || seen[id] {
			continue
		}
		seen[id] = true
		all = append(all, id)
		queue = append(queue, node.Parents...)
	}
	return all
}

// distinctNames returns the names of the groups, sorted and without duplicates.
func (t groupTree) distinctNames(groups []ids.Object) (names []string) {
	for _, id := range groups {
		names = append(names, t[id].Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// resolveGroups returns the group IDs for each group that a search names, and the whole group tree. If the search names
// no group, it loads the tree only if withTree is true.
func (f *Fleet) resolveGroups(ctx context.Context, s *search.Search, withTree bool) (search.Groups, groupTree, error) {
	named := s.Needs().Has(search.Group)
	if !named && !withTree {
		return nil, nil, groups.Tree{}.Check(s)
	}
	t, err := f.loadGroupTree(ctx)
	if err != nil || !named {
		return nil, t, cmp.Or(err, groups.Tree(t).Check(s))
	}
	groups, err := f.resolveIn(ctx, groups.Tree(t), s)
	return groups, t, err
}

// resolveIn is like groups.Tree.Resolve, but rejects the name of a dynamic group. A stored selection was examined when it was saved.
func (f *Fleet) resolveIn(ctx context.Context, t groups.Tree, s *search.Search) (search.Groups, error) {
	if !s.IsStored {
		err := f.RejectDynamicGroups(ctx, t.Unmatched(s)...)
		if err != nil {
			return nil, err
		}
	}
	return t.Resolve(s)
}

// namedBy returns the groups that each group value of a search refers to, without their subgroups.
func (t groupTree) namedBy(s *search.Search) search.Groups {
	named := search.Groups{}
	for _, v := range s.GroupValues() {
		named[v.Name()] = groups.Tree(t).Match(&v)
	}
	return named
}

// treeFor loads the tenant's group tree if any of the searches filters by group, and returns nil
// otherwise.
func (f *Fleet) treeFor(ctx context.Context, searches ...search.Search) (groupTree, error) {
	if !slices.ContainsFunc(searches, func(s search.Search) bool { return s.Needs().Has(search.Group) }) {
		return nil, nil
	}
	return f.loadGroupTree(ctx)
}

// ResolveGroups returns, for each search, the IDs of the device groups that it names, including their
// subgroups. Each search gets its own result, because a search may carry fixed group IDs for a name, so the
// same name can mean different groups in different searches.
func (f *Fleet) ResolveGroups(ctx context.Context, searches ...search.Search) ([]search.Groups, error) {
	t, err := f.treeFor(ctx, searches...)
	all := make([]search.Groups, len(searches))
	if err != nil {
		return all, err
	}
	for i := range all {
		all[i], err = f.resolveIn(ctx, groups.Tree(t), &searches[i])
		if err != nil {
			return all, err
		}
	}
	return all, nil
}

// GroupTree returns the names and parents of all groups of the tenant.
func (f *Fleet) GroupTree(ctx context.Context) (groups.Tree, error) {
	t, err := f.loadGroupTree(ctx)
	return groups.Tree(t), err
}

// loadGroupTree reads all of the tenant's groups, page by page. A Fleet that is narrowed to a scope
// gets only the groups of that scope.
func (f *Fleet) loadGroupTree(ctx context.Context) (groupTree, error) {
	if f.scope != nil {
		return f.scopedGroupTree(ctx)
	}
	s, err := filter.Language{}.Selection(url.Values{"fragmentType": {isGroup}})
	if err != nil {
		return nil, err
	}
	v := f.request()
	v.skipsChildren = true
	groups, err := v.listNonDeviceObjects(ctx, s)
	if err != nil {
		return nil, err
	}
	tree := groupTree{}
	for _, m := range groups {
		tree[m.ID] = groupNode{Name: m.Name, Parents: parentGroupIDs(&m), Created: max(m.Created.UnixMilli(), 0)}
	}
	return tree, nil
}

// GroupMembers returns the child assets of a group. LwM2M devices are returned as IDs only, so that
// their records need not be read; all other members are returned as managed objects.
func (f *Fleet) GroupMembers(ctx context.Context, group ids.Object) (devices []ids.Object, others []platform.ManagedObject, err error) {
	s, err := filter.Language{Groups: true}.Selection(url.Values{"query": {"bygroupid(" + group.String() + ")"}})
	if err != nil {
		return nil, nil, err
	}
	children, err := f.graph().Related(group, platform.ChildAssets)
	if err != nil {
		return nil, nil, err
	}
	v := f.request()
	if len(children) <= maxChildLookups {
		s.IDs, err = v.nonDevicesAmong(ctx, children)
		if err != nil || len(s.IDs) == 0 {
			return children, nil, err
		}
	}
	others, err = v.listNonDeviceObjects(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	isOther := make(map[ids.Object]bool, len(others))
	for i := range others {
		isOther[others[i].ID] = true
	}
	return slices.DeleteFunc(children, func(id ids.Object) bool { return isOther[id] }), others, nil
}

// maxChildLookups is the number of a group's children up to which GroupMembers looks up each of them. For a larger group,
// it is usually faster to read all objects that are not LwM2M devices.
const maxChildLookups = 5000

// nonDevicesAmong returns those of the IDs that belong to stored objects other than LwM2M devices.
func (v view) nonDevicesAmong(ctx context.Context, all []ids.Object) (others []ids.Object, err error) {
	err = listing.ReadAll(ctx, v.state, all, func(id ids.Object) error {
		_, found, err := v.get(v.env.Shards.OfObject(id), wire.ClassObject, wire.ObjectKey(id))
		if found {
			others = append(others, id)
		}
		return err
	})
	return sortedIDs(others), err
}

// listNonDeviceObjects returns the managed objects that match s and are not LwM2M devices.
func (v view) listNonDeviceObjects(ctx context.Context, s filter.Selection) (all []platform.ManagedObject, err error) {
	for lastID := ids.Object(0); ; lastID = all[len(all)-1].ID {
		w := walk{view: v, what: s, page: api.Page{Size: platform.MaxPageSize}, things: true}
		err := w.inOrderOfIDs(ctx, lastID)
		all = append(all, w.list.Items...)
		if err != nil || w.list.Cursor == "" {
			return all, err
		}
	}
}

func parentGroupIDs(m *platform.ManagedObject) (list []ids.Object) {
	for _, r := range m.References[platform.AssetParents] {
		list = append(list, r.ID)
	}
	return list
}
