package web

import (
	"net/http"
	"net/url"

	"dormouse/node/api/preferences"
)

// DefaultColumnsName is the value of the parameter "columns" that selects the default columns of the
// device list, whatever the user has chosen.
const DefaultColumnsName = "default"

// A page shows saved views with {{template "saved-views" ($.Views "devices")}}. The forms in that template
// post to the page "views", which redirects back on success, and shows the error otherwise.

// viewList is the data of the templates that show saved views.
type viewList struct {
	Page  string // "" for the views of all pages
	Query string // the query string of the view that the form saves
	Name  string // what the user typed into that form
	Back  string // the URL to which the forms redirect
	Rows  []viewRow
}

type viewRow struct {
	preferences.View
	PageName string
	Here     bool // the page shows this view now
}

// ViewPageNames holds the names of the pages whose views a user can save.
var ViewPageNames = map[string]string{
	preferences.PageDevices: "Devices", preferences.PageData: "Data", preferences.PageMap: "Map",
}

// ViewQuery normalizes a page's query string for a saved view. It removes the paging position, the parameter
// "saved" and an empty filter. For the device list, the result always names the columns, so that the view
// does not change if the user later chooses other columns.
func ViewQuery(page, raw string) string {
	query, _ := url.ParseQuery(raw) // a page ignores malformed parameters too
	for name, values := range query {
		if name == "after" || name == "saved" || len(values) == 1 && values[0] == "" && name == "q" {
			delete(query, name)
		}
	}
	if page == preferences.PageDevices && query.Get("columns") == "" {
		query.Set("columns", DefaultColumnsName)
	}
	return query.Encode()
}

// SavedViews returns the user's views with the current names of their groups. Each page has the user's other preferences, but
// looking up these names is too slow for pages that show no view.
func (v *Visit) SavedViews() []preferences.View {
	var shown preferences.Preferences
	if len(v.Preferences.Views) == 0 || v.Do(http.MethodGet, preferences.Path, nil, &shown) != nil {
		return v.Preferences.Views
	}
	return shown.Views
}

// ListViews returns the user's views of one page, or of all pages for "".
func (v *Visit) ListViews(page string) viewList {
	list := viewList{Page: page, Query: ViewQuery(page, v.Query)}
	list.Back = (&url.URL{Path: v.URL.Path, RawQuery: v.Query}).RequestURI()
	for _, saved := range v.SavedViews() {
		if page == "" || saved.Page == page {
			list.Rows = append(list.Rows, viewRow{
				saved, ViewPageNames[saved.Page], saved.Page == page && ViewQuery(page, saved.Query) == list.Query,
			})
		}
	}
	return list
}

// Views builds the argument of the template "saved-views" for a page.
func (f *Frame) Views(page string) partData { return f.With(f.visit.ListViews(page)) }
