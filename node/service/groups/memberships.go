package groups

import (
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
)

// EachMembership visits the memberships of a shard's objects in groups, sorted by member and then by group. The keys from
// and to limit the range of members, and nil is no limit.
func EachMembership(s wire.Reader, shard ids.Shard, from, to []byte, visit func(member, group ids.Object)) error {
	return s.Scan(shard, wire.ClassRelation, from, to, false, func(key, _ []byte) bool {
		l, ok := ParseKey(key)
		if ok && l.Relation == platform.AssetParents {
			visit(l.Object, l.Other)
		}
		return true
	})
}

// Required returns sorted groups such that each device that matches the search is directly in one of them. The result
// isRequired is false if the search can also match a device without a group.
func Required(s *search.Search, resolved search.Groups) (groups []ids.Object, isRequired bool) {
	at := slices.IndexFunc(s.Words, func(w search.Word) bool { return w.Key == search.Group && !w.Not })
	if at < 0 {
		return nil, false
	}
	for _, v := range s.Words[at].Values {
		groups = append(groups, resolved[v.Name()]...)
	}
	slices.Sort(groups)
	return slices.Compact(groups), true
}
