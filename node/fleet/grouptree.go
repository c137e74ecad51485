package fleet

import (
	"context"
	"maps"
	"net/url"
	"slices"

	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/codec/words"
	"dormouse/node/backend"
)

// maxGroups limits the groups of a tenant that a search can use.
const maxGroups = 10_000

// groupTree holds the device groups of a tenant by ID.
type groupTree map[ids.Object]groupNode

type groupNode struct {
	Name    string       `json:"name"`
	Parents []ids.Object `json:"parents,omitempty"`
}

// namesWithAncestors returns the names of the groups and of all their ancestors, sorted and
// without duplicates.
func (t groupTree) namesWithAncestors(groups []ids.Object) (names []string) {
	for _, group := range groups {
		names = append(names, t.ancestorNames(group)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ancestorNames returns the names of a group and of all groups that contain it, at any depth.
func (t groupTree) ancestorNames(group ids.Object) (names []string) {
	seen := map[ids.Object]bool{}
	for queue := []ids.Object{group}; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		node, known := t[id]
		if !known || seen[id] {
			continue
		}
		seen[id] = true
		names = append(names, node.Name)
		queue = append(queue, node.Parents...)
	}
	return names
}

// matchGroups returns the sorted IDs of the groups whose name matches v, and of all their
// subgroups.
func (t groupTree) matchGroups(v *words.Value) []ids.Object {
	matched := map[ids.Object]bool{}
	isMatched := func(id ids.Object) bool { return matched[id] }
	for grown := true; grown; { // each pass reaches at least one more level of subgroups
		grown = false
		for id, group := range t {
			if matched[id] {
				continue
			}
			if slices.ContainsFunc(provision.GroupSpellings(group.Name), v.Like) || slices.ContainsFunc(group.Parents, isMatched) {
				matched[id], grown = true, true
			}
		}
	}
	return slices.Sorted(maps.Keys(matched))
}

// resolveGroups returns the group IDs for each group that a search names. If withTree is true, it
// also returns the whole tree, by which devices are counted per group or show their groups.
func (f *Fleet) resolveGroups(ctx context.Context, s *words.Search, withTree bool) (words.Groups, groupTree, error) {
	named := s.Needs().Has(words.Group)
	if !named && !withTree {
		return nil, nil, nil
	}
	t, err := f.loadGroupTree(ctx)
	if err != nil || !named {
		return nil, t, err
	}
	groups := words.Groups{}
	for i := range s.Words {
		if s.Words[i].Key != words.Group {
			continue
		}
		for _, v := range s.Words[i].Values {
			groups[v.Name()] = t.matchGroups(&v)
		}
	}
	if !withTree {
		t = nil
	}
	return groups, t, nil
}

// loadGroupTree reads all groups of the tenant, page by page. It refuses more than maxGroups.
func (f *Fleet) loadGroupTree(ctx context.Context) (groupTree, error) {
	s, err := filter.Language{}.Selection(url.Values{"fragmentType": {isGroup}})
	if err != nil {
		return nil, err
	}
	v, tree := f.request(), groupTree{}
	for lastID := ids.Object(0); ; {
		w := walk{view: v, what: s, page: backend.Page{Size: platform.MaxPageSize}, things: true}
		if err := w.inOrderOfIDs(ctx, lastID); err != nil {
			return nil, err
		}
		for _, m := range w.list.Items {
			tree[m.ID] = groupNode{m.Name, parentGroupIDs(&m)}
			lastID = m.ID
		}
		switch {
		case len(tree) > maxGroups:
			return nil, backend.Refuse(backend.ErrUnprocessable, "The tenant has more than %d groups: devices cannot be found or counted by them.", maxGroups)
		case w.list.Cursor == "":
			return tree, nil
		}
	}
}

func parentGroupIDs(m *platform.ManagedObject) (list []ids.Object) {
	for _, r := range m.References[platform.AssetParents] {
		list = append(list, r.ID)
	}
	return list
}
