package fleet

import (
	"context"
	"maps"
	"math"
	"net/url"
	"slices"

	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/words"
	"dormouse/node/backend"
	"dormouse/node/internal/groupnames"
)

// maxGroups is the maximum number of device groups that are loaded for one tenant. A tenant with more groups
// cannot search or count devices by group.
const maxGroups = 10_000

// groupTree holds the device groups of a tenant by ID.
type groupTree map[ids.Object]groupNode

type groupNode struct {
	Name    string       `json:"name"`
	Parents []ids.Object `json:"parents,omitempty"`
}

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

// matchGroups returns the sorted IDs of the device groups that the search value v selects, and of all their
// subgroups. Groups are normally matched by name. A non-empty argument pinned holds the IDs to which the name
// was resolved earlier, and those IDs replace the name. If v contains a wildcard, both the IDs and the groups
// that match by name are selected.
func (t groupTree) matchGroups(v *words.Value, pinned []ids.Object) []ids.Object {
	matched := map[ids.Object]bool{}
	for _, id := range pinned {
		matched[id] = true
	}
	byName := len(pinned) == 0 || v.Open
	isMatched := func(id ids.Object) bool { return matched[id] }
	for grown := true; grown; { // each pass reaches at least one more level of subgroups
		grown = false
		for id, group := range t {
			if matched[id] {
				continue
			}
			if byName && groupnames.Matches(v, id, group.Name) || slices.ContainsFunc(group.Parents, isMatched) {
				matched[id], grown = true, true
			}
		}
	}
	return slices.Sorted(maps.Keys(matched))
}

// resolveGroups returns the group IDs for each group that a search names. If withTree is true, it also
// returns the whole group tree, which is needed to count devices per group or to show their groups.
func (f *Fleet) resolveGroups(ctx context.Context, s *words.Search, withTree bool) (words.Groups, groupTree, error) {
	named := s.Needs().Has(words.Group)
	if !named && !withTree {
		return nil, nil, nil
	}
	t, err := f.loadGroupTree(ctx)
	if err != nil || !named {
		return nil, t, err
	}
	groups, err := t.resolve(s)
	if !withTree {
		t = nil
	}
	return groups, t, err
}

// resolve returns the group IDs for each group that a search names.
func (t groupTree) resolve(s *words.Search) (words.Groups, error) {
	groups := words.Groups{}
	for _, v := range s.GroupValues() {
		pinned := s.Pinned[v.Name()]
		if slices.ContainsFunc(pinned, t.lacks) {
			return nil, backend.Refuse(backend.ErrUnprocessable, "The group %.100q no longer exists.", v.Text)
		}
		groups[v.Name()] = t.matchGroups(&v, pinned)
	}
	return groups, nil
}

// treeFor loads the tenant's group tree if any of the searches filters by group, and returns nil
// otherwise.
func (f *Fleet) treeFor(ctx context.Context, searches ...words.Search) (groupTree, error) {
	if !slices.ContainsFunc(searches, func(s words.Search) bool { return s.Needs().Has(words.Group) }) {
		return nil, nil
	}
	return f.loadGroupTree(ctx)
}

// ResolveGroups returns, for each search, the IDs of the device groups that it names, including their
// subgroups. Each search gets its own result, because a search may carry fixed group IDs for a name, so the
// same name can mean different groups in different searches.
func (f *Fleet) ResolveGroups(ctx context.Context, searches ...words.Search) ([]words.Groups, error) {
	t, err := f.treeFor(ctx, searches...)
	all := make([]words.Groups, len(searches))
	for i := 0; i < len(all) && err == nil; i++ {
		all[i], err = t.resolve(&searches[i])
	}
	return all, err
}

// GroupNames returns the names of all groups of the tenant.
func (f *Fleet) GroupNames(ctx context.Context) (map[ids.Object]string, error) {
	t, err := f.loadGroupTree(ctx)
	return t.names(), err
}

func (t groupTree) names() map[ids.Object]string {
	names := make(map[ids.Object]string, len(t))
	for id, group := range t {
		names[id] = group.Name
	}
	return names
}

// loadGroupTree reads all of the tenant's groups, page by page. It returns backend.ErrUnprocessable if
// there are more than maxGroups. A Fleet that is narrowed to a scope gets only the groups of that scope.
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
	groups, err := v.listNonDeviceObjects(ctx, s, maxGroups)
	if err != nil {
		return nil, err
	}
	if len(groups) > maxGroups {
		return nil, backend.Refuse(backend.ErrUnprocessable, "Devices cannot be searched or counted by group, because the tenant has more than %d groups.", maxGroups)
	}
	tree := groupTree{}
	for _, m := range groups {
		tree[m.ID] = groupNode{m.Name, parentGroupIDs(&m)}
	}
	return tree, nil
}

// GroupMembers returns the child assets of a group. LwM2M devices are returned as IDs only, so that
// their records need not be read; all other members are returned as managed objects.
func (f *Fleet) GroupMembers(ctx context.Context, group ids.Object) (devices []ids.Object, others []platform.ManagedObject, err error) {
	s, err := filter.Language{Groups: true}.Selection(url.Values{"query": {"bygroupid(" + group.String() + ")"}})
	if err == nil {
		others, err = f.request().listNonDeviceObjects(ctx, s, math.MaxInt)
	}
	if err != nil {
		return nil, nil, err
	}
	isOther := make(map[ids.Object]bool, len(others))
	for i := range others {
		isOther[others[i].ID] = true
	}
	devices, err = f.graph().Related(group, platform.ChildAssets)
	return slices.DeleteFunc(devices, func(id ids.Object) bool { return isOther[id] }), others, err
}

// listNonDeviceObjects returns the managed objects that match s and are not LwM2M devices. It stops reading once
// it has more than limit objects.
func (v view) listNonDeviceObjects(ctx context.Context, s filter.Selection, limit int) (all []platform.ManagedObject, err error) {
	for lastID := ids.Object(0); ; lastID = all[len(all)-1].ID {
		w := walk{view: v, what: s, page: backend.Page{Size: platform.MaxPageSize}, things: true}
		err := w.inOrderOfIDs(ctx, lastID)
		if all = append(all, w.list.Items...); err != nil || len(all) > limit || w.list.Cursor == "" {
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
