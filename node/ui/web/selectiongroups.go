package web

import (
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
)

// GroupList holds the groups that a user may see, to translate between them and the terms of a search filter.
type GroupList []groups.Location

// GroupsFor returns the user's groups if a term of the search may refer to one. It returns none for an event stream,
// which refreshes no filter.
func GroupsFor(v *Visit, s search.Search) GroupList {
	mayNameGroup := func(w search.Word) bool { return w.Key == search.Group || w.Key == search.Free }
	if StreamOf(v.Request) != nil || !slices.ContainsFunc(s.Words, mayNameGroup) {
		return nil
	}
	return loadGroupList(v)
}

func loadGroupList(v *Visit) (all GroupList) {
	tree, _ := LoadGroups(v, "") // without the groups, a filter is shown as it was typed
	for _, row := range tree {
		all = append(all, row.Location)
	}
	return all
}

func (all GroupList) byID(id string) groups.Location {
	at := slices.IndexFunc(all, func(g groups.Location) bool { return g.ID == id })
	if at < 0 {
		return groups.Location{}
	}
	return all[at]
}

// named returns the groups whose path is the text, or ends with it.
func (all GroupList) named(text string) (found GroupList) {
	suffix := strings.ToLower("/" + text)
	for _, g := range all {
		if strings.HasSuffix(strings.ToLower("/"+g.Path), suffix) {
			found = append(found, g)
		}
	}
	return found
}

// WithNames returns a filter in which groups appear by name or by path instead of by ID. An ID stays if no name or path
// selects only its group.
func (all GroupList) WithNames(filter string) string {
	return search.EditGroups(filter, func(values []search.Value) []search.Value {
		for i := range values {
			g := all.byID(values[i].GroupID().String())
			switch {
			case g.ID == "":
			case len(all.named(g.Name)) == 1:
				values[i].Text = g.Name
			case len(all.named(g.Path)) == 1:
				values[i].Text = g.Path
			}
		}
		return values
	})
}

// WithIDs is the inverse of WithNames.
func (all GroupList) WithIDs(filter string) string {
	return search.EditGroups(filter, func(values []search.Value) []search.Value {
		for i := range values {
			found := all.named(values[i].Text)
			if len(found) == 1 && !values[i].Open {
				byID, _ := parseTerm(GroupFilter(found[0].ID))
				values[i] = byID.Values[0]
			}
		}
		return values
	})
}

// Meant returns the corrected filter if the name of a group was typed without its key or without its quotes, as in
// Riverside or group:Old Town. Otherwise it returns "".
func (all GroupList) Meant(filter string) string {
	corrected, _ := all.correct(filter)
	return corrected
}

// correct returns the result of Meant, and the group's name as it was typed.
func (all GroupList) correct(filter string) (corrected, name string) {
	terms := splitTerms(filter)
	for i, term := range terms {
		w, isCondition := parseTerm(term)
		isText := isCondition && w.Key == search.Free && len(w.Values) == 1
		if !isText && w.Key != search.Group {
			continue
		}
		last := &w.Values[len(w.Values)-1]
		parts := append([]string{last.Text}, leadingTexts(terms[i+1:])...)
		for n := len(parts); n > 1 || n == 1 && isText; n-- {
			name = strings.Join(parts[:n], " ")
			if len(all.named(name)) > 0 {
				w.Key, *last = search.Group, search.Value{Text: name}
				return strings.Join(slices.Replace(terms, i, i+n, formatTerm(w)), " "), name
			}
		}
	}
	return "", ""
}

// leadingTexts returns the texts of the terms up to the first one that is more than a plain word.
func leadingTexts(terms []string) (texts []string) {
	for _, term := range terms {
		w, isCondition := parseTerm(term)
		if !isCondition || w.Key != search.Free || w.Not || len(w.Values) != 1 {
			break
		}
		texts = append(texts, w.Values[0].Text)
	}
	return texts
}
