package groups

import (
	"maps"
	"slices"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// Exists reports whether the tree has the very group to which a selection is bound.
func (t Tree) Exists(ref search.GroupRef) bool {
	g, exists := t[ref.ID]
	return exists && (ref.Created == 0 || ref.Created == g.Created)
}

// heirs returns the groups that now have the name of a removed group.
func (t Tree) heirs(ref search.GroupRef) []ids.Object { return t.Match(&search.Value{Text: ref.Name}) }

// takesNamesakes reports whether a value of a term selects whatever has its name, besides the groups that it is bound to.
// That holds for a pattern, and for a name whose devices an action spares.
func takesNamesakes(mode search.Mode, w *search.Word, v *search.Value) bool {
	return v.Open || mode != search.Watch && mode.Spares(w)
}

// Meaning returns the sorted IDs of the groups that one value of a search's term stands for, without their subgroups.
func (t Tree) Meaning(s *search.Search, w *search.Word, v *search.Value) (meant []ids.Object) {
	refs, isBound := s.Bound[v.Name()]
	if !isBound || takesNamesakes(s.Mode, w, v) {
		meant = t.Match(v)
	}
	for _, ref := range refs {
		if t.Exists(ref) {
			meant = append(meant, ref.ID)
		} else if s.Mode == search.Watch {
			meant = append(meant, t.heirs(ref)...)
		}
	}
	slices.Sort(meant)
	return slices.Compact(meant)
}

// NamedBy returns the groups that the values of a term stand for, without their subgroups.
func (t Tree) NamedBy(s *search.Search, w *search.Word) (named []ids.Object) {
	for _, v := range w.Values {
		named = append(named, t.Meaning(s, w, &v)...)
	}
	return named
}

// NamedIn returns the groups that any term of a selection stands for, without their subgroups.
func (t Tree) NamedIn(selection search.Selection) (named []ids.Object) {
	s := selection.Search()
	for _, w := range s.GroupTerms() {
		named = append(named, t.NamedBy(&s, &w)...)
	}
	return named
}

// Resolve returns the groups, including subgroups, that each group value of a search selects. Unless the mode is
// search.Watch, it returns api.ErrUnprocessable if a group is missing.
func (t Tree) Resolve(s *search.Search) (search.Groups, error) {
	err := t.Check(s)
	if err != nil {
		return nil, err
	}
	return t.Selected(s), nil
}

// Selected is like Resolve, but does not check for missing groups.
func (t Tree) Selected(s *search.Search) search.Groups {
	groups := search.Groups{}
	for _, w := range s.GroupTerms() {
		for _, v := range w.Values {
			groups[v.Name()] = t.WithSubgroups(append(t.Meaning(s, &w, &v), groups[v.Name()]...))
		}
	}
	return groups
}

// Check returns api.ErrUnprocessable if a missing group stops a search. A request needs a group for each of its values.
// A stored selection needs those that it is bound to or spares by name, and at least one for each included term.
func (t Tree) Check(s *search.Search) error {
	if s.Mode == search.Watch {
		return nil
	}
	if s.FormerText != "" {
		return api.Refuse(api.ErrUnprocessable, "The filter's term %.100q was a text to find in names when it was stored, and is now a "+
			"condition. To keep its meaning, put it in double quotes. To use it as a condition, save the filter again.", s.FormerText)
	}
	for _, name := range slices.Sorted(maps.Keys(s.Bound)) {
		for _, ref := range s.Bound[name] {
			if !t.Exists(ref) {
				return Removed(ref)
			}
		}
	}
	for _, w := range s.GroupTerms() {
		spares := s.Mode.Spares(&w)
		isEmpty := !spares && len(t.NamedBy(s, &w)) == 0
		for _, v := range w.Values {
			isNeeded := !s.IsStored || isEmpty || spares && !v.Open
			if isNeeded && len(t.Meaning(s, &w, &v)) == 0 {
				return Missing(&v)
			}
		}
	}
	return nil
}

// Unmatched returns the group values of a search that match no group.
func (t Tree) Unmatched(s *search.Search) []search.Value {
	return slices.DeleteFunc(s.GroupValues(), func(v search.Value) bool { return len(t.Match(&v)) > 0 })
}

// Removed returns the error for a selection that is bound to a group which no longer exists.
func Removed(ref search.GroupRef) error {
	return api.Refuse(api.ErrUnprocessable, "The group %.100q has been removed.", ref.Name)
}

// spelling returns the value that selects exactly one group: its name, or else its path, or else its ID.
func (t Tree) spelling(id ids.Object) search.Value {
	for _, text := range []string{t[id].Name, t.Path(id)} {
		v := search.Value{Text: text}
		if slices.Equal(t.Match(&v), []ids.Object{id}) {
			return v
		}
	}
	return search.GroupByID(id)
}

// Show returns the text of a selection with the current names of its groups. As an ordinary search, that text selects
// the same groups. A value keeps its spelling as long as that is right, and a removed group keeps its last name.
func (t Tree) Show(selection search.Selection) string {
	s := selection.Search()
	return search.EditTerms(selection.Text, func(w *search.Word) (shown []search.Value) {
		for _, v := range w.Values {
			refs := s.Bound[v.Name()]
			isID := slices.ContainsFunc(refs, func(ref search.GroupRef) bool { return ref.ID == v.GroupID() })
			if w.Key != search.Group || len(refs) == 0 || isID {
				shown = append(shown, v)
				continue
			}
			for _, spelling := range t.spellings(&s, w, &v) {
				if !slices.Contains(shown, spelling) {
					shown = append(shown, spelling)
				}
			}
		}
		return shown
	})
}

// spellings returns the values that select the groups of a bound value.
func (t Tree) spellings(s *search.Search, w *search.Word, v *search.Value) (values []search.Value) {
	refs := s.Bound[v.Name()]
	unnamed := t.Meaning(s, w, v)
	named := t.Match(v)
	isRight := len(named) > 0 && len(without(named, unnamed)) == 0
	if isRight || v.Open {
		values = append(values, *v)
		unnamed = without(unnamed, named)
	}
	if len(unnamed) > search.MaxValues { // no filter can list them
		return []search.Value{*v}
	}
	for _, id := range unnamed {
		values = append(values, t.spelling(id))
	}
	for _, ref := range refs {
		isReplaced := s.Mode == search.Watch && len(t.heirs(ref)) > 0
		if !t.Exists(ref) && !isReplaced {
			values = append(values, search.Value{Text: ref.Name})
		}
	}
	return values
}
