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
	for next := []ids.Object{group}; len(next) > 0; next = next[1:] {
		b, known := t[next[0]]
		if !known || seen[next[0]] {
			continue
		}
		seen[next[0]] = true
		names, next = append(names, b.Name), append(next, b.Parents...)
	}
	return names
}

// matchGroups returns the sorted IDs of the groups whose name matches v, and of all their
// subgroups.
func (t groupTree) matchGroups(v *words.Value) []ids.Object {
	in := map[ids.Object]bool{}
	for grown := true; grown; {
		grown = false
		for id, b := range t {
			if !in[id] && (slices.ContainsFunc(provision.GroupSpellings(b.Name), v.Like) || slices.ContainsFunc(b.Parents, func(p ids.Object) bool { return in[p] })) {
				in[id], grown = true, true
			}
		}
	}
	return slices.Sorted(maps.Keys(in))
}

// resolveGroups returns the group IDs for each group that a search names. If count is true, it
// also returns the whole tree, by which a census counts devices per group.
func (f *Fleet) resolveGroups(ctx context.Context, s *words.Search, count bool) (words.Groups, groupTree, error) {
	named := s.Needs().Has(words.Group)
	if !named && !count {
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
	if !count {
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
	v, t := f.request(), groupTree{}
	for behind := ids.Object(0); ; {
		w := walk{view: v, what: s, page: backend.Page{Size: platform.MaxPageSize}, things: true}
		if err := w.inOrderOfIDs(ctx, behind); err != nil {
			return nil, err
		}
		for _, m := range w.list.Items {
			t[m.ID] = groupNode{m.Name, parentGroupIDs(&m)}
			behind = m.ID
		}
		switch {
		case len(t) > maxGroups:
			return nil, backend.Refuse(backend.ErrUnprocessable, "The tenant has more than %d groups: devices cannot be found or counted by them.", maxGroups)
		case w.list.Cursor == "":
			return t, nil
		}
	}
}

func parentGroupIDs(m *platform.ManagedObject) (list []ids.Object) {
	for _, r := range m.References[platform.AssetParents] {
		list = append(list, r.ID)
	}
	return list
}
