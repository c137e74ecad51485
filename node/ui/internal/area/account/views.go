package ui

import (
	"net/http"
	"net/url"

	"dormouse/node/internal/front/preferences"
)

// A page gets saved views with {{template "saved-views" ($.Views "devices")}}. The forms of that
// part post to the page "views", which leads back, or shows the error.

func init() {
	pages["views"] = page{show: showViews, actions: map[string]formAction{"save": saveView, "pin": pinView, "delete": deleteView}}
	searchItems.add(menuItem{order: 171, name: "Your saved views", address: "views", keywords: "pinned bookmarks"})
}

// viewList is the data of the templates that show saved views.
type viewList struct {
	Page  string // "" for the views of all pages
	Query string // of the view that the form saves
	Name  string // what the user typed into that form
	Back  string // where the forms lead
	Rows  []viewRow
	// CanSave is false until an upgrade is finalized.
	CanSave bool
}

type viewRow struct {
	preferences.View
	PageName string
	Here     bool // the page shows this view now
}

var viewPageNames = map[string]string{preferences.PageDevices: "Devices", preferences.PageData: "Data", preferences.PageMap: "Map"}

// viewQuery returns a page's query string in the form that views have, without the place in a list.
// A list of devices always names its columns, so that it does not follow the user's later choice.
func viewQuery(page, raw string) string {
	query, _ := url.ParseQuery(raw) // a page ignores malformed parameters too
	for name, values := range query {
		if name == "after" || name == "saved" || len(values) == 1 && values[0] == "" && name == "q" {
			delete(query, name)
		}
	}
	if page == preferences.PageDevices && query.Get("columns") == "" {
		query.Set("columns", defaultColumnsName)
	}
	return query.Encode()
}

// listViews returns the user's views of one page, or of all pages for "".
func (v *visit) listViews(page string) viewList {
	list := viewList{Page: page, Query: viewQuery(page, v.query), CanSave: v.site.storesPreferences()}
	list.Back = (&url.URL{Path: v.URL.Path, RawQuery: v.query}).RequestURI()
	for _, saved := range v.preferences.Views {
		if page == "" || saved.Page == page {
			list.Rows = append(list.Rows, viewRow{saved, viewPageNames[saved.Page], saved.Page == page && viewQuery(page, saved.Query) == list.Query})
		}
	}
	return list
}

// Views builds the argument of the template "saved-views" for a page.
func (f *frame) Views(page string) partData { return f.With(f.visit.listViews(page)) }

// showViews lists all saved views. If saving one has failed, it shows that form again.
func showViews(v *visit) (view, error) {
	list := v.listViews("")
	if v.PostForm.Get("do") == "save" {
		list.Page, list.Query, list.Name = v.PostForm.Get("page"), v.PostForm.Get("query"), v.PostForm.Get("name")
	}
	return view{template: "views", title: "Saved views", section: "me", data: list}, nil
}

func saveView(v *visit) (string, error) {
	n := preferences.NewView{Name: v.formText("name"), Page: v.PostFormValue("page"), Query: viewQuery(v.PostFormValue("page"), v.PostFormValue("query"))}
	if v.PostForm.Has("pinned") {
		n.Pinned = new(true)
	}
	var saved preferences.View
	err := v.do(http.MethodPost, preferences.ViewsPath, n, &saved)
	return saved.Address(), err
}

func pinView(v *visit) (string, error) {
	return localAddress(v.PostFormValue("back")), v.do(http.MethodPut, postedViewPath(v), preferences.Pin{Pinned: new(v.PostFormValue("pinned") == "yes")}, nil)
}

func deleteView(v *visit) (string, error) {
	return localAddress(v.PostFormValue("back")), v.do(http.MethodDelete, postedViewPath(v), nil, nil)
}

func postedViewPath(v *visit) string {
	return preferences.ViewsPath + "/" + url.PathEscape(v.PostFormValue("view"))
}
