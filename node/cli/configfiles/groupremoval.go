package configfiles

import (
	"maps"
	"net/http"
	"net/url"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/client"
	"dormouse/node/view/groupedit"
)

func removeGroup(s *session, stored *item) error {
	x := &s.groups
	at := x.placeOf(stored)
	id := x.places[at]
	g := x.tree[id]
	g.Parents = slices.DeleteFunc(slices.Clone(g.Parents), func(p ids.Object) bool { return p == at.parent })
	if len(g.Parents) > 0 {
		x.tree[id] = g
		return s.explain(groupedit.Send(s.ctx, s.Client, groupedit.Unassign(at.parent.String(), id.String())))
	}
	return s.send(http.MethodDelete, objectPath(id)+"?cascade=false", nil)
}

// independentGroupRemovals returns the number of leading changes that delete groups of which none contains another.
// It stops at a group that also has another place, because removeGroup changes the session's tree for such a group.
func independentGroupRemovals(s *session, changes []*change) int {
	x := &s.groups
	changes = changes[:min(len(changes), groupsAtOnce)]
	parents := map[ids.Object]bool{}
	for i, c := range changes {
		if c.wanted != nil || c.stored.kind != changes[0].stored.kind {
			return i
		}
		at := x.placeOf(c.stored)
		id := x.places[at]
		if parents[id] || slices.ContainsFunc(x.tree[id].Parents, func(p ids.Object) bool { return p != at.parent }) {
			return i
		}
		parents[at.parent] = true
	}
	return len(changes)
}

// checkGroupRemoval must be called for the subgroups of a group first.
func checkGroupRemoval(s *session, stored *item) (reason string, err error) {
	x := &s.groups
	if x.uses == nil {
		if x.uses, err = s.findGroupUses(); err != nil {
			return "", err
		}
	}
	at := x.placeOf(stored)
	id := x.places[at]
	if reason := x.uses[id.String()]; reason != "" {
		return reason, nil
	}

	for _, relation := range []string{"childAssets", "childDevices", "childAdditions"} {
		query := url.Values{"withChildren": {"false"}, "withParents": {"false"}}
		for c, err := range client.List[platform.ReferenceTo[platform.Source]](s.ctx, s.Client, objectPath(id)+"/"+relation, platform.ReferencesList, query) {
			member, _ := ids.ParseObject(c.Object.ID)
			switch below := (place{id, x.tree[member].Name}); {
			case err != nil:
				return "", s.explain(err)
			case !x.tree.Has(member):
				return "it has devices", nil
			case !x.pruned[below] || x.places[below] != member:
				return "one of its subgroups stays", nil
			}
		}
	}
	x.pruned[at] = true
	return "", nil
}

// findGroupUses returns, by group ID, what will still refer to a group after the plan has been applied.
func (s *session) findGroupUses() (map[string]string, error) {
	result, checkErr := s.check(api.ConfigRequest{Kind: "groups", Remove: true})
	uses := map[string]string{}
	maps.Copy(uses, result.InUse)
	for _, name := range sortedKeys(s.remaining) {
		for _, it := range s.remaining[name] {
			named := slices.Clone(it.refs.groups)
			for _, f := range it.refs.filters {
				named = append(named, s.groups.tree.NamedIn(search.Selection{Text: f.text})...)
			}
			for _, id := range named {
				uses[id.String()] = "the " + it.String() + " names it"
			}
		}
	}
	return uses, checkErr
}
