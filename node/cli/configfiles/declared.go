package configfiles

import (
	"encoding/json"
	"maps"
	"net/http"
	"reflect"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/service/definitions"
)

// peculiarities changes what declaredKinds derives for some kinds. Most kinds need no entry.
var peculiarities = map[string]func(*kind){
	api.ConfigReports: func(k *kind) {
		k.selector = "query"
		k.references = translateQuery
		k.review = reviewReports
	},
	api.ConfigSchedules: func(k *kind) { k.review = reviewSchedules },
}

// declaredKinds returns the files of each kind of package definitions.
func declaredKinds() (list []*kind) {
	for _, d := range definitions.Declared() {
		k := &kind{
			name: d.Name, noun: d.Noun, path: d.Path, list: d.Name, fields: d.Fields, status: d.Status, texts: textFields(d),
			load: loadDeclared, fromAPI: omitNotPaused, prepare: prepareDeclared,
		}
		if d.Selects {
			k.selector = "filter"
			k.references = translateGroupAndFilter
		}
		if d.Selects && d.Mode == search.Act {
			k.review = requireGroups
		}
		adapt := peculiarities[d.Name]
		if adapt != nil {
			adapt(k)
		}
		list = append(list, k)
	}
	return list
}

// textFields returns the fields of a file that are strings in the API.
func textFields(d *definitions.Description) string {
	var names []string
	for _, f := range reflect.VisibleFields(d.Item) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Type.Kind() == reflect.String && d.IsEdited(name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, " ")
}

// loadDeclared finds no items on a node of a release that lacks the kind, as happens during a rolling upgrade.
func loadDeclared(s *session, k *kind) ([]object, error) {
	list, err := s.list(k.path, k.list, nil)
	if statusOf(err) == http.StatusNotFound {
		return nil, nil
	}
	return list, err
}

func translateGroupAndFilter(body object, t *translator) {
	translateRule(body, t) // both have the field "filter"
	group := strings.TrimSpace(textOf(body["group"]))
	if group == "" {
		return
	}
	if t.to == toIDs && !strings.HasPrefix(group, unnamedPrefix) {
		group = "/" + strings.TrimPrefix(group, "/")
	}
	body["group"] = t.convert("group", group)
}

// prepareDeclared makes a request that sets all fields, because an omitted field would keep its stored value. It clears only
// the fields that the stored item has, so that a node of an earlier release gets no field that it does not know.
func prepareDeclared(s *session, wanted, stored *item) error {
	wanted.request = wanted.body
	if err := s.checkSave(wanted); err != nil {
		return err
	}
	maps.Copy(wanted.request, toObject(wanted.body))
	if stored != nil {
		for field, value := range stored.body {
			setDefault(wanted.request, field, emptyLike(value))
		}
	}
	return nil
}

// emptyLike returns the empty JSON value of the same type.
func emptyLike(value any) any {
	switch value.(type) {
	case bool:
		return false
	case json.Number:
		return json.Number("0")
	case []any:
		return []any{}
	case object:
		return object{}
	}
	return ""
}
