package groups

import (
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/provision"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// Rename rewrites device filters, so that renaming one group does not change what they select.
//
// The group and the filters are committed separately. A rename therefore has three steps, and a filter selects the
// same groups before and after each of them. If Harbour is renamed to Docks, and group 8 is also called Docks:
//
//	group:Harbour           group:Docks    before
//	group:Harbour,id:7      groupid:8      after Prepare; then the group is renamed
//	groupid:7               groupid:8      after Finish
//
// A filter gets the new name instead of an ID whenever that name is unambiguous.
type Rename struct {
	group         ids.Object
	before, after matcher
}

// NewRename describes the renaming of one of the groups of a tree, whose name in that tree is ignored. The result
// must not be used concurrently.
func NewRename(t Tree, group ids.Object, oldName, newName string) *Rename {
	named := func(name string) matcher {
		return matcher{t.With(group, Group{name, t[group].Parents}), search.Groups{}}
	}
	return &Rename{group, named(oldName), named(newName)}
}

// Within returns the same rename as a user sees it who is limited to the given groups and their subgroups. It
// returns nil if that user cannot see the renamed group.
func (r *Rename) Within(assigned []ids.Object) *Rename {
	visible := Tree{}
	for _, id := range r.before.WithSubgroups(assigned) {
		visible[id] = r.before.Tree[id]
	}
	if !visible.Has(r.group) {
		return nil
	}
	return NewRename(visible, r.group, visible[r.group].Name, r.after.Tree[r.group].Name)
}

// matcher is a tree that remembers its matches, because many filters have the same values.
type matcher struct {
	Tree
	known search.Groups
}

// all returns the groups that any of the values refers to.
func (m matcher) all(values ...search.Value) (groups []ids.Object) {
	for _, v := range values {
		if _, isKnown := m.known[v.Name()]; !isKnown {
			m.known[v.Name()] = m.Match(&v)
		}
		groups = append(groups, m.known[v.Name()]...)
	}
	return groups
}

// Prepare rewrites a filter so that it selects the same groups before and after the rename. Check tells whether
// that is possible. Repeating Prepare changes nothing.
func (r *Rename) Prepare(filter string) string { return r.prepare(filter, false) }

// PrepareView is like Prepare for the filter of a saved view, which cannot prevent a rename. It also replaces a
// pattern that the new name would match by the groups that the pattern matches now.
func (r *Rename) PrepareView(filter string) string { return r.prepare(filter, true) }

func (r *Rename) prepare(filter string, replacesPatterns bool) string {
	return search.EditGroups(filter, func(values []search.Value) (kept []search.Value) {
		meant := r.before.all(values...)
		for _, v := range values {
			own := r.before.all(v)
			gains := len(without(r.after.all(v), meant)) > 0
			if gains && len(own) > 0 && (!v.Open || replacesPatterns) {
				kept = append(kept, byID(own)...)
			} else {
				kept = append(kept, v)
			}
		}
		return r.addNewNames(kept)
	})
}

// Finish rewrites a filter after the group has been renamed. It adds the new name like Prepare, and removes the
// names and paths that no longer exist. Repeating Finish changes nothing.
func (r *Rename) Finish(filter string) string {
	return search.EditGroups(filter, func(values []search.Value) []search.Value {
		return slices.DeleteFunc(r.addNewNames(values), func(v search.Value) bool {
			own := r.before.all(v)
			awaitsNewGroups := v.Open && slices.Contains(own, r.group)
			return len(own) > 0 && len(r.after.all(v)) == 0 && !awaitsNewGroups
		})
	})
}

// addNewNames extends the values of one term, so that the term loses no group through the rename.
func (r *Rename) addNewNames(values []search.Value) []search.Value {
	meant := r.before.all(values...)
	for _, v := range values {
		lost := without(r.before.all(v), r.after.all(values...))
		if len(lost) == 0 {
			continue
		}
		spellings := r.newSpellings(v)
		at := slices.IndexFunc(spellings, func(s search.Value) bool {
			isExact := len(without(append(r.before.all(s), r.after.all(s)...), meant)) == 0
			return len(without(lost, r.after.all(s))) == 0 && isExact
		})
		if at >= 0 {
			values = append(values, spellings[at])
		} else {
			values = append(values, byID(lost)...)
		}
	}
	return values
}

// newSpellings returns the values that could replace v: a path with the new name at each position, and that name.
func (r *Rename) newSpellings(v search.Value) (spellings []search.Value) {
	name := provision.GroupName(r.after.Tree[r.group].Name)
	parts := strings.Split(v.Text, "/")
	for i := range parts {
		path := slices.Replace(slices.Clone(parts), i, i+1, name)
		spellings = append(spellings, search.Value{Text: strings.Join(path, "/"), Open: v.Open && i < len(parts)-1})
	}
	return append(spellings, search.Value{Text: name})
}

// Check returns api.ErrConflict if the rename would change what a stored filter selects in spite of Prepare.
// That happens if the new name matches a pattern or a name that no group has, or if the filter would be too long.
func (r *Rename) Check(f search.StoredFilter) error {
	prepared := f
	if f.Pinned == nil {
		prepared.Text = r.Prepare(f.Text)
	}
	selection := func(m matcher, w search.Word) (groups []ids.Object) {
		for _, v := range w.Values {
			groups = append(groups, f.Pinned[v.Name()]...)
			if v.Open || len(f.Pinned[v.Name()]) == 0 {
				groups = append(groups, m.all(v)...)
			}
		}
		return m.WithSubgroups(groups)
	}
	terms := prepared.GroupTerms()
	for i, w := range f.GroupTerms() {
		meant := selection(r.before, w)
		if !slices.Equal(meant, selection(r.before, terms[i])) || !slices.Equal(meant, selection(r.after, terms[i])) {
			return api.Refuse(api.ErrConflict, "The group was not renamed, because the term %.200s in the filter of %s "+
				"would then select other devices. Choose another name, or change that filter first. If the term is meant "+
				"to cover this group, add the value id:%s to it.", termText(w), f.Owner, r.group)
		}
	}
	return nil
}
