package groups

import (
	"maps"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// MaxBound is the number of groups to which one name can be bound.
const MaxBound = 1000

// refs returns the identities of the existing groups to which the value with the given name is bound. Each gets a name that
// is at least as exact as the value, so that a namesake never takes the place of a removed group.
func (t Tree) refs(value string, groups []ids.Object) []search.GroupRef {
	isID := strings.HasPrefix(strings.Trim(value, `"`), "id:")
	needsPath := len(groups) > 1 || isID || value == "" || strings.Contains(value, "/")
	refs := []search.GroupRef{}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(groups))) {
		ref := search.GroupRef{ID: id, Created: t[id].Created, Name: t[id].Name}
		if needsPath || len(t.heirs(ref)) > 1 {
			ref.Name = t.Path(id)
		}
		if !isID && !strings.Contains(ref.Name, "/") && len(t.heirs(ref)) > 1 { // a topmost group has no longer path
			ref.Name = search.GroupByID(id).Text
		}
		refs = append(refs, ref)
	}
	return refs
}

// hadNamesake reports whether a plain name had become ambiguous when its groups were last seen.
func hadNamesake(v *search.Value, refs []search.GroupRef) bool {
	isExact := func(text string) bool {
		return strings.Contains(text, "/") || (&search.Value{Text: text}).GroupID() != 0
	}
	return !isExact(v.Text) && slices.ContainsFunc(refs, func(ref search.GroupRef) bool { return isExact(ref.Name) })
}

// existing returns the IDs of those groups that still exist.
func (t Tree) existing(refs []search.GroupRef) (groups []ids.Object) {
	for _, ref := range refs {
		if t.Exists(ref) {
			groups = append(groups, ref.ID)
		}
	}
	return groups
}

// needsBinding reports whether a value is to keep the groups that it matches. A use that only watches takes whatever group
// has an ID, because a group that is created again at the same path gets the same one.
func (t Tree) needsBinding(mode search.Mode, v *search.Value) bool {
	return !v.Open && (mode != search.Watch || !t.Has(v.GroupID()))
}

// knownValues returns the values that the selections of an item have, or are shown with, and what they are bound to.
func knownValues(earlier search.Selections) search.BoundGroups {
	known := search.BoundGroups{}
	for _, s := range earlier {
		for _, refs := range s.Groups {
			for _, ref := range refs {
				known[(&search.Value{Text: ref.Name}).Name()] = []search.GroupRef{ref}
			}
		}
	}
	for _, s := range earlier {
		for _, v := range new(s.Search()).GroupValues() {
			known[v.Name()] = s.Groups[v.Name()]
		}
	}
	return known
}

// boundAmong returns those of some groups to which the earlier selections have bound an exclusion, or else an inclusion.
func boundAmong(earlier search.Selections, isExclusion bool, groups []ids.Object) (refs []search.GroupRef) {
	for _, s := range earlier {
		for _, w := range s.GroupTerms() {
			for _, v := range w.Values {
				if w.Not == isExclusion {
					refs = append(refs, s.Groups[v.Name()]...)
				}
			}
		}
	}
	return slices.DeleteFunc(refs, func(ref search.GroupRef) bool { return !slices.Contains(groups, ref.ID) })
}

// Bind binds the names in a selection that is being saved. The argument earlier has the selections that its item had so far.
//
// A value of an earlier selection keeps its groups, unless its name has since passed to other groups. So an unchanged request
// takes no namesake, but it does take a group that has been removed and created again. Bind returns api.ErrUnprocessable for
// a new value that matches no group, unless the selection can wait for that group: a value that spares devices cannot unless it
// is a pattern, and an action needs at least one group for each term.
func (t Tree) Bind(s search.Selection, earlier search.Selections) (search.Selection, error) {
	known := knownValues(earlier)
	s.HasColumnKeys = s.Mode != search.Watch && search.ColumnTerm(s.Text) != ""
	s.Groups = search.BoundGroups{}
	for _, w := range s.GroupTerms() {
		hasOthers := slices.ContainsFunc(w.Values, func(v search.Value) bool { return len(t.Match(&v)) > 0 })
		for _, v := range w.Values {
			refs, isKnown := known[v.Name()]
			named := t.Match(&v)
			if !isKnown {
				refs = boundAmong(earlier, w.Not, named) // the item may have been saved with another spelling in between
			}
			kept := t.existing(refs)
			if len(kept) == 0 && hadNamesake(&v, refs) {
				named = t.existing(t.renewed(search.Watch, v.Name(), refs))
				kept = named
			}
			mayWait := v.Open
			if !s.Mode.Spares(&w) {
				mayWait = s.Mode == search.Watch || hasOthers
			}
			switch {
			case len(named) == 0 && !isKnown && !mayWait:
				return s, Missing(&v)
			case !t.needsBinding(s.Mode, &v):
			case len(named) > MaxBound && !isKnown:
				return s, api.Refuse(api.ErrUnprocessable, "More than %d groups are named %.100q. To select all of them, write the "+
					"name with * at its end.", MaxBound, v.Text)
			case len(kept) > 0 && (len(named) == 0 || len(without(kept, named)) == 0):
				s.Groups[v.Name()] = t.refs(v.Name(), kept)
			case len(named) == 0 && len(refs) > 0:
				s.Groups[v.Name()] = refs
			}
		}
	}
	return t.Renew(s, nil), nil
}

// NewlyMissing returns the values of a selection that is being saved which match no group, and which its item did not have so far.
func (t Tree) NewlyMissing(s search.Selection, earlier search.Selections) []search.Value {
	known := knownValues(earlier)
	return slices.DeleteFunc(t.Unmatched(new(s.Search())), func(v search.Value) bool {
		_, isKnown := known[v.Name()]
		return isKnown
	})
}

// Renew binds each value of a selection that is still unbound to what it matches now, and records the current names of the
// groups. It does not change what the selection selects.
//
// The argument resolved has the groups that the selection's item has stored for its messages. Earlier releases kept them for
// a decoder whose group had been renamed.
func (t Tree) Renew(s search.Selection, resolved search.Groups) search.Selection {
	bound := search.BoundGroups{}
	for name, refs := range s.Groups {
		bound[name] = t.renewed(s.Mode, name, refs)
	}
	parsed := s.Search()
	isStopped := t.Check(&parsed) != nil
	for _, v := range parsed.GroupValues() {
		_, isBound := bound[v.Name()]
		if isBound || !t.needsBinding(s.Mode, &v) {
			continue
		}
		named := t.Match(&v)
		if len(named) == 0 {
			named = t.tops(resolved[v.Name()])
		}
		if len(named) > 0 || isStopped { // a later group of that name must not restart an action
			bound[v.Name()] = t.refs(v.Name(), named)
		}
	}
	s.Groups = nil
	if len(bound) > 0 {
		s.Groups = bound
	}
	return s
}

// renewed returns the groups with their current names. In the mode search.Watch, heirs take the place of a removed group.
func (t Tree) renewed(mode search.Mode, value string, refs []search.GroupRef) []search.GroupRef {
	groups := t.existing(refs)
	var removed []search.GroupRef
	for _, ref := range refs {
		switch {
		case t.Exists(ref):
		case mode == search.Watch && len(t.heirs(ref)) > 0:
			groups = append(groups, t.heirs(ref)...)
		default:
			removed = append(removed, ref)
		}
	}
	return append(t.refs(value, groups), removed...)
}

// tops returns the groups of a list that are not below another one of them, or nil if one of them does not exist.
func (t Tree) tops(groups []ids.Object) (tops []ids.Object) {
	isListed := func(id ids.Object) bool { return slices.Contains(groups, id) }
	for _, id := range groups {
		if !t.Has(id) {
			return nil
		}
		if !slices.ContainsFunc(t[id].Parents, isListed) {
			tops = append(tops, id)
		}
	}
	return tops
}

// Keep prepares a selection for a change of the groups. It renews the selection, and binds the groups that a pattern or a
// spared name matches now, but will not match in the tree after. A group that is itself moved out of a pattern such as
// North/* does leave it.
func (t Tree) Keep(s search.Selection, after Tree) search.Selection {
	s = t.Renew(s, nil)
	parsed := s.Search()
	bound := search.BoundGroups{}
	maps.Copy(bound, s.Groups)
	isRemoved := func(id ids.Object) bool { return !after.Has(id) }
	isMoved := func(id ids.Object) bool { return !slices.Equal(t[id].Parents, after[id].Parents) }
	for _, w := range parsed.GroupTerms() {
		for _, v := range w.Values {
			lost := slices.DeleteFunc(without(t.Meaning(&parsed, &w, &v), after.Meaning(&parsed, &w, &v)), isRemoved)
			if len(lost) > 0 && !(v.Open && slices.ContainsFunc(lost, isMoved)) {
				bound[v.Name()] = append(t.refs(v.Name(), lost), bound[v.Name()]...)
				s.Groups = bound
			}
		}
	}
	return s
}
