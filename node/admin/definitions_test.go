package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/codec/format"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/definitions"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections"
	"dormouse/node/service/selections/selectionstest"
)

// This file declares the smallest useful kind of definition. The recipe for a new kind names it as a model.

// Label is a label as the API shows it.
type Label struct {
	Name     string   `json:"name"`
	Filter   string   `json:"filter"`
	Text     string   `json:"text,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

// LabelChange is the request that creates or changes a label.
type LabelChange struct {
	Name     string   `json:"name,omitempty"`
	Filter   *string  `json:"filter,omitempty"`
	Text     *string  `json:"text,omitempty"`
	Warnings []string `json:"warnings,omitempty"` // ignored, so that clients can send back what they have read
}

type labelRecord struct {
	Filter     string            `json:"filter"`
	Text       string            `json:"text,omitempty"`
	Selections search.Selections `json:"selections,omitempty"`
}

func (r *labelRecord) selection() search.Selection { return r.Selections.Of(r.Filter, search.Watch) }

func (r *labelRecord) setBinding(b selections.Binding) { r.Selections = b.Selections }

var labelKind = definitions.Declare(&definitions.Kind[labelRecord, LabelChange, Label]{
	Name: "labels", Noun: "label", Path: "/service/lwm2m-agent/labels", Area: "inventory", Reads: access.InventoryRead, Since: format.Ninth,
	Fields: "name filter text", Status: "warnings",
	Stored:    system.NewKind[labelRecord]("label", access.InventoryRead|access.InventoryWrite, 3, nil).KeptByRestore(),
	Selection: (*labelRecord).selection, SetBinding: (*labelRecord).setBinding,
	API: definitions.Documentation{
		List: "List the labels", Create: "Create a label", Get: "Show a label", Change: "Change a label", Remove: "Remove a label",
		Example: `{"name":"new","filter":"*","text":"New"}`, ChangeExample: `{"text":"Old"}`,
	},
})

type labels struct {
	*definitions.Collection[labelRecord, LabelChange, Label]
	group *system.Group
}

func newLabels(group *system.Group, registry *selections.Registry) *labels {
	s := &labels{group: group}
	s.Collection = labelKind.Open(group, registry, definitions.Rules[labelRecord, LabelChange, Label]{Edit: s.edit, Check: s.check, Show: s.show})
	return s
}

func (s *labels) apply(r *labelRecord, c *LabelChange) error {
	if c.Filter != nil {
		r.Filter = *c.Filter
	}
	if c.Text != nil {
		r.Text = *c.Text
	}
	if r.Filter == "" {
		return api.RefuseField(api.ErrUnprocessable, "filter", "is required. The filter * selects all devices.")
	}
	if _, err := groups.ParseSelection(groups.InFilterField, r.Filter); err != nil {
		return err
	}
	return search.CheckLevel(r.Filter, s.group.FormatLevel())
}

func (s *labels) edit(ctx context.Context, _ *access.Principal, e *definitions.Entry[labelRecord], c *LabelChange) (definitions.Review, error) {
	earlier := e.Record.selection()
	if err := s.apply(&e.Record, c); err != nil || c.Filter == nil {
		return definitions.Review{}, err
	}
	binding, err := s.Binder(ctx, e.Tenant).Bind(search.Selections{earlier}, e.Record.selection())
	e.Record.setBinding(binding)
	return definitions.Review{Selector: c.Filter, Filter: *c.Filter}, err
}

func (s *labels) check(_ context.Context, _ *access.Principal, name string, c *LabelChange) (Label, error) {
	var r labelRecord
	err := s.apply(&r, c)
	return Label{Name: name, Filter: r.Filter, Text: r.Text}, err
}

func (s *labels) show(ctx context.Context, tenant string, list []definitions.Entry[labelRecord]) (shown []Label, err error) {
	names := s.Binder(ctx, tenant)
	for _, e := range list {
		shown = append(shown, Label{Name: e.Name, Filter: names.Show(e.Record.selection()), Text: e.Record.Text})
	}
	return shown, nil
}

func init() {
	features["DefinitionRoutes"] = feature{
		declared: admin.DefinitionRoutes(labelKind, new(labels)),
		serve: func(_ *testing.T, group *system.Group) admin.RouteSet {
			return admin.DefinitionRoutes(labelKind, newLabels(group, selectionstest.WithGroups(nil)))
		},
		populate: func(w *world, route string) map[string]string {
			if strings.Contains(route, labelKind.Path) {
				w.want(201, "POST", labelKind.Path, `{"name":"all","filter":"*"}`)
			}
			return map[string]string{"label": "all"}
		},
	}
	openWhenFull = append(openWhenFull, "PUT /{label}")
	editFacts["updateLabel"] = editFact{generated: "warnings"}
}

func TestADeclarationYieldsRoutesAndChecks(t *testing.T) {
	w, _ := inhabited(t, labelKind.Path)
	one := labelKind.Address("all")
	for _, c := range []struct {
		status                   int
		method, path, body, want string
	}{
		{409, "POST", labelKind.Path, `{"name":"all","filter":"*"}`, "already exists"},
		{422, "POST", labelKind.Path, `{"name":"a b","filter":"*"}`, "must consist of"},
		{422, "PUT", one, `{"name":"other"}`, "a label cannot be renamed"},
		{200, "PUT", one, `{"text":"Mine"}`, `"filter":"*","text":"Mine"`},
		{200, "PUT", one, `{"filter":"-endpoint:misspelt"}`, `"warnings":[`},
		{200, "POST", api.ConfigCheckPath, `{"kind":"labels","added":2,"name":"b","item":{"filter":"a"}}`, `"item":{"name":"b","filter":"a"}`},
		{422, "POST", api.ConfigCheckPath, `{"kind":"labels","added":3}`, "its limit of 3"},
		{204, "DELETE", one, "", ""},
		{404, "DELETE", one, "", "does not exist"},
		{200, "GET", labelKind.Path, "", `"labels":[]`},
	} {
		if got := w.want(c.status, c.method, c.path, c.body).body; !strings.Contains(got, c.want) {
			t.Errorf("%s %s %s: %q is missing from %s", c.method, c.path, c.body, c.want, got)
		}
	}
}
