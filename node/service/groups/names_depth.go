package groups

import (
	"slices"

	"dormouse/codec/ids"
	"dormouse/node/api"
)

// CheckDepth returns api.ErrUnprocessable if putting a group below the given parents would make its path, or that
// of a subgroup, longer than limit names. The group may be an object that is about to become a group. A group that
// gets no deeper than it already is always passes, so that a tree that is too deep can be repaired.
func (t Tree) CheckDepth(group ids.Object, parents []ids.Object, limit int) error {
	children := t.children()
	up := func(id ids.Object) []ids.Object { return t[id].Parents }
	down := func(id ids.Object) []ids.Object { return children[id] }
	depth := t.levels(parents, up) + 1
	if depth <= t.levels([]ids.Object{group}, up) || depth+t.levels(children[group], down) <= limit {
		return nil
	}
	return api.Refuse(api.ErrUnprocessable, "The managed object %s cannot be a group in that place, because the path "+
		"of a group would then have more than %d names.", group, limit)
}

// levels returns the length of the longest chain of groups that begins with one of the given objects and follows next.
func (t Tree) levels(level []ids.Object, next func(ids.Object) []ids.Object) (n int) {
	for ; n < len(t) && slices.ContainsFunc(level, t.Has); n++ { // concurrent changes can briefly form a cycle
		var following []ids.Object
		for _, id := range level {
			if t.Has(id) {
				following = append(following, next(id)...)
			}
		}
		slices.Sort(following)
		level = slices.Compact(following)
	}
	return n
}
