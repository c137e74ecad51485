package fleetview

import (
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
	"dormouse/node/ui/web"
)

// NameGroups returns a search filter in which groups appear by name or by path instead of by ID, so that a person can
// recognize them. An ID stays if no name or path selects only its group, or if the groups cannot be read.
func NameGroups(v *web.Visit, filter string) string {
	parsed, _ := search.Parse(filter) // an invalid filter has no terms
	if !slices.ContainsFunc(parsed.GroupValues(), func(value search.Value) bool { return value.GroupID() != 0 }) {
		return filter
	}
	return nameGroups(loadLocations(v), filter)
}

// loadLocations returns the groups that the user may see. It returns none for an event stream, which refreshes no filter.
func loadLocations(v *web.Visit) (all []groups.Location) {
	if web.StreamOf(v.Request) != nil {
		return nil
	}
	tree, _ := web.LoadGroups(v, "") // the filter is then shown as it was typed
	for _, row := range tree {
		all = append(all, row.Location)
	}
	return all
}

func nameGroups(all []groups.Location, filter string) string {
	return search.EditGroups(filter, func(values []search.Value) []search.Value {
		for i := range values {
			at := slices.IndexFunc(all, func(g groups.Location) bool { return g.ID == values[i].GroupID().String() })
			switch {
			case at < 0:
			case countNamed(all, all[at].Name) == 1:
				values[i].Text = all[at].Name
			case countNamed(all, all[at].Path) == 1:
				values[i].Text = all[at].Path
			}
		}
		return values
	})
}

// countNamed counts the groups whose path is the text, or ends with it.
func countNamed(all []groups.Location, text string) (n int) {
	for _, g := range all {
		if strings.HasSuffix(strings.ToLower("/"+g.Path), strings.ToLower("/"+text)) {
			n++
		}
	}
	return n
}

// quoteGroup returns the corrected filter if a group's name has spaces and was typed without quotes, as in
// group:Old Town. Otherwise it returns "". It calls load only if a text follows a group term.
func quoteGroup(s search.Search, load func() []groups.Location) string {
	for i, w := range s.Words {
		if w.Key != search.Group {
			continue
		}
		last := len(w.Values) - 1
		name := w.Values[last].Text
		for j := i + 1; j < len(s.Words) && s.Words[j].Key == search.Free; j++ {
			name += " " + s.Words[j].Values[0].Text
			if countNamed(load(), name) > 0 {
				w.Values = append(slices.Clone(w.Values[:last]), search.Value{Text: name})
				s.Words = slices.Concat(s.Words[:i], []search.Word{w}, s.Words[j+1:])
				return s.String()
			}
		}
	}
	return ""
}
