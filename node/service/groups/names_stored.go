package groups

import (
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

func termText(w search.Word) string { return (&search.Search{Words: []search.Word{w}}).String() }

// CheckRemoval returns api.ErrConflict if deleting the given groups would silently end the exclusion of their
// members from a stored filter.
func (t Tree) CheckRemoval(removed []ids.Object, f search.StoredFilter) error {
	after := maps.Clone(t)
	for _, id := range removed {
		delete(after, id)
	}
	touches := func(groups []ids.Object) bool { return len(without(groups, removed)) < len(groups) }
	for _, w := range f.GroupTerms() {
		if w.Not == f.Excludes {
			continue
		}
		for _, v := range w.Values {
			named := t.matchPinned(&v, f.Pinned)
			left := after.matchPinned(&v, f.Pinned)
			isNoticed := touches(f.Pinned[v.Name()]) || !v.Open && len(left) == 0 && len(without(named, removed)) == 0
			losesPath := v.Open && len(without(named, left)) > 0 // KeepPaths follows the paths that are not patterns
			if (touches(t.WithSubgroups(named)) || losesPath) && !(f.Stops && isNoticed) {
				return api.Refuse(api.ErrConflict, "The group was not removed, because the term %.200s excludes its "+
					"devices from %s, which would then apply to them. Change that filter first, or take all devices and "+
					"subgroups out of the group.", termText(w), f.Owner)
			}
		}
	}
	return nil
}

// KeepPaths rewrites a filter before a group is moved. It replaces each path that would not lead to its groups in
// the tree after by their IDs. A pattern such as North/* is kept if only the moved group itself leaves it.
func (t Tree) KeepPaths(filter string, moved ids.Object, after Tree) string {
	return search.EditGroups(filter, func(values []search.Value) (kept []search.Value) {
		for _, v := range values {
			named := t.Match(&v)
			if lost := without(named, after.Match(&v)); len(lost) == 0 || v.Open && slices.Contains(lost, moved) {
				kept = append(kept, v)
			} else {
				kept = append(kept, byID(named)...)
			}
		}
		return kept
	})
}

// Unpin returns a filter that refers by their current names to the groups to which its values were pinned. It uses
// an ID where a name is ambiguous. A value keeps its text if one of its groups has been deleted.
func (t Tree) Unpin(filter string, pinned search.Groups) string {
	return search.EditGroups(filter, func(values []search.Value) (kept []search.Value) {
		for _, v := range values {
			meant, named := pinned[v.Name()], t.Match(&v)
			lost := slices.DeleteFunc(slices.Clone(meant), func(id ids.Object) bool { return !t.Has(id) })
			if v.Open || len(meant) == 0 || len(lost) < len(meant) || len(named) > 0 && len(without(named, meant)) == 0 {
				kept, lost = append(kept, v), without(lost, named)
			}
			for _, id := range lost {
				name := search.Value{Text: t[id].Name}
				if !slices.Equal(t.Match(&name), []ids.Object{id}) {
					name = search.GroupByID(id)
				}
				kept = append(kept, name)
			}
		}
		return kept
	})
}

// NamedBy returns the groups that a stored filter names, without their subgroups.
func (t Tree) NamedBy(f search.StoredFilter) (groups []ids.Object) {
	for _, w := range f.GroupTerms() {
		for _, v := range w.Values {
			groups = append(groups, t.matchPinned(&v, f.Pinned)...)
		}
	}
	return groups
}
