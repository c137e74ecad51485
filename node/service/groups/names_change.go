package groups

import (
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// ChangeKind says what happens to a group.
type ChangeKind uint8

// These are the kinds of a Change.
const (
	Rename  ChangeKind = iota + 1
	Joining            // the group gets a further parent
	Leaving            // the group loses a parent
	Removal            // the group is deleted, or stops being a group
)

// Change is a change of one group that stored selections may have to follow.
type Change struct {
	Kind       ChangeKind
	Group      ids.Object
	Name       string     // the new name, for Rename
	Parent     ids.Object // for Joining and Leaving
	Cascades   bool       // a Removal includes the subgroups
	HasMembers bool       // for Removal
}

// After returns the tree as it will be after a change.
func (t Tree) After(c Change) Tree {
	g := t[c.Group]
	others := slices.DeleteFunc(slices.Clone(g.Parents), func(id ids.Object) bool { return id == c.Parent })
	switch c.Kind {
	case Rename:
		g.Name = c.Name
	case Joining:
		g.Parents = append(others, c.Parent)
	case Leaving:
		g.Parents = others
	}
	after := t.With(c.Group, g)
	if c.Kind == Removal {
		for _, id := range t.removedBy(c) {
			delete(after, id)
		}
	}
	return after
}

func (t Tree) removedBy(c Change) []ids.Object {
	if c.Cascades {
		return t.WithSubgroups([]ids.Object{c.Group})
	}
	return []ids.Object{c.Group}
}

// MayAffect reports whether a selection has to be prepared for the change, or checked against it. A move concerns only the
// paths that are still looked up by their names, so an import that creates thousands of subgroups does not read the tree for each.
func (c Change) MayAffect(s search.Selection) bool {
	isMove := c.Kind == Joining || c.Kind == Leaving
	for _, w := range s.GroupTerms() {
		for _, v := range w.Values {
			_, isBound := s.Groups[v.Name()]
			if !isMove || strings.Contains(v.Text, "/") && (!isBound || takesNamesakes(s.Mode, &w, &v)) {
				return true
			}
		}
	}
	return false
}

// AreAlike reports whether two selections with the same text stand for the same groups.
func (t Tree) AreAlike(a, b search.Selection) bool {
	return !slices.ContainsFunc(a.GroupTerms(), func(w search.Word) bool {
		return !slices.Equal(t.selectedBy(a, &w), t.selectedBy(b, &w))
	})
}

func (t Tree) selectedBy(s search.Selection, w *search.Word) []ids.Object {
	return t.WithSubgroups(t.NamedBy(new(s.Search()), w))
}

// CheckChange returns api.ErrConflict if a change, which leads to the tree after, would silently make a stored selection
// select other devices. The selection must be a result of Keep. The argument owner names its item.
func (t Tree) CheckChange(c Change, after Tree, s search.Selection, owner string) error {
	for _, w := range s.GroupTerms() {
		text := (&search.Search{Words: []search.Word{w}}).String()
		switch {
		case c.Kind == Rename && t.gains(after, s, w):
			return api.Refuse(api.ErrConflict, "The group was not renamed, because the term %.200s in the filter of %s "+
				"would then select other devices. Choose another name, or change that filter first. If the term is meant "+
				"to cover this group, add the value id:%s to it.", text, owner, c.Group)
		case c.Kind == Removal && c.HasMembers && s.Mode.Spares(&w) && t.endsSilently(c, after, s, &w):
			return api.Refuse(api.ErrConflict, "The group was not removed, because the term %.200s excludes its "+
				"devices from %s, which would then apply to them. Change that filter first, or take all devices and "+
				"subgroups out of the group.", text, owner)
		}
	}
	return nil
}

// gains reports whether a term selects further groups in the tree after, because a pattern or a name for which it is waiting
// matches them. A namesake of a group that an action spares does not count, because the action then reaches fewer devices.
func (t Tree) gains(after Tree, s search.Selection, w search.Word) bool {
	before := t.selectedBy(s, &w)
	w.Values = slices.DeleteFunc(slices.Clone(w.Values), func(v search.Value) bool { return !v.Open && takesNamesakes(s.Mode, &w, &v) })
	return len(without(after.selectedBy(s, &w), before)) > 0
}

// endsSilently reports whether a removal takes groups from a term without stopping the term's selection.
func (t Tree) endsSilently(c Change, after Tree, s search.Selection, w *search.Word) bool {
	selected := t.selectedBy(s, w)
	return len(without(selected, t.removedBy(c))) < len(selected) && after.Check(new(s.Search())) == nil
}
