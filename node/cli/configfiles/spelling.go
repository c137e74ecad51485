package configfiles

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// spellAsStored returns the stored filter of a field if the given one differs from it only in how it spells the same groups.
// Otherwise it returns the given filter.
func (t *translator) spellAsStored(field, filter string) string {
	if t.stored == nil {
		return filter
	}
	i := slices.IndexFunc(t.stored.refs.filters, func(f fieldText) bool { return f.field == field })
	if i < 0 {
		return filter
	}
	stored := t.stored.refs.filters[i].text
	if filter == stored || outline(filter) != outline(stored) {
		return filter
	}
	shown := t.showOnceSaved(field, filter)
	if search.EditGroups(shown, t.s.groups.identify) == search.EditGroups(stored, t.s.groups.identify) {
		t.typed[fieldText{field, stored}] = filter
		return stored
	}
	return filter
}

// outline returns a filter without the parts that the server may show in another spelling.
func outline(filter string) string {
	return search.EditTerms(filter, func(w *search.Word) []search.Value {
		switch w.Key {
		case search.Group:
			return []search.Value{{Text: "any"}}
		case search.Free:
			w.Key = search.Endpoint
		}
		return w.Values
	})
}

// showOnceSaved returns a filter as the server would show it after saving it in the stored item. Only the server knows to
// which groups that item's names are bound.
func (t *translator) showOnceSaved(field, filter string) string {
	plan := t.s.groups.planned
	plan.Show = &api.ConfigItem{Kind: t.stored.kind.name, Name: t.stored.name, Selector: filter}
	if t.stored.kind.name == "types" {
		plan.Show.Kind = api.ConfigMappings
		plan.Show.Name += "/" + strings.Split(field, ".")[1]
	}
	var result api.ConfigEffects
	err := t.s.explain(t.s.Client.Do(t.s.ctx, http.MethodPost, api.EffectsPath, plan, &result))
	if statusOf(err) != http.StatusForbidden { // the user may still compare the texts
		t.err = cmp.Or(t.err, err)
	}
	return cmp.Or(result.Shown, filter)
}

// identify replaces each value of a group term by the IDs of its groups, unless it is a pattern or matches no group.
func (x *groupIndex) identify(values []search.Value) (identified []search.Value) {
	for _, v := range values {
		matches := x.tree.Match(&v)
		if v.Open || len(matches) == 0 {
			identified = append(identified, v)
			continue
		}
		for _, id := range matches {
			identified = append(identified, search.GroupByID(id))
		}
	}
	slices.SortFunc(identified, func(a, b search.Value) int { return strings.Compare(a.Name(), b.Name()) })
	return slices.Compact(identified)
}
