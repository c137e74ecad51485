// Package preferences defines and validates a user's settings for the web interface: time zone, theme, keyboard
// shortcuts, the columns of the device list, and saved views. Package settings stores them, so that the
// web interface does not depend on the server's storage.
package preferences

import (
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/node/api"
)

// These are the API paths for preferences and saved views.
const (
	Path      = "/service/lwm2m-agent/preferences"
	ViewsPath = Path + "/views"
)

// These are the pages that support saved views. Each value is the page's URL path below /ui/.
const (
	PageDevices = "devices"
	PageData    = "data"
	PageMap     = "map"
)

// FilterParameter is the name of the query parameter that holds a saved view's device filter, on all
// pages with saved views.
const FilterParameter = "q"

// These are the limits on one user's preferences.
const (
	MaxViews       = 50
	MaxViewName    = 80   // characters
	MaxQueryBytes  = 4096 // per view
	MaxColumns     = 32
	MaxColumnBytes = 256
	MaxBytes       = 32 << 10 // the whole record as JSON
)

// Preferences holds one user's settings for the web interface. The zero value represents the defaults.
type Preferences struct {
	TimeZone      string   `json:"timeZone"`      // an IANA name, or "" for the browser's zone
	Theme         string   `json:"theme"`         // light, dark, or "" to follow the system
	NoShortcuts   bool     `json:"noShortcuts"`   // single-key shortcuts are switched off
	DeviceColumns []string `json:"deviceColumns"` // column names of the device list; empty selects the default columns
	Views         []View   `json:"views"`         // oldest first
}

// View is a saved view: a page of the web interface and a query string, stored under a name.
type View struct {
	ID     uint64 `json:"id,string"`
	Name   string `json:"name"`
	Page   string `json:"page"`
	Query  string `json:"query"`  // without the question mark
	Pinned bool   `json:"pinned"` // the view is shown on the overview page
}

// Address returns the path and query at which a browser opens the view.
func (v View) Address() string { return strings.TrimSuffix("/ui/"+v.Page+"?"+v.Query, "?") }

// Change is a partial update of a user's preferences. Fields that are nil stay unchanged.
type Change struct {
	TimeZone      *string   `json:"timeZone,omitempty"`
	Theme         *string   `json:"theme,omitempty"`
	NoShortcuts   *bool     `json:"noShortcuts,omitempty"`
	DeviceColumns *[]string `json:"deviceColumns,omitempty"`
}

// NewView is the request to save a view. If a view with the same page and name exists, its query is
// replaced.
type NewView struct {
	Name   string `json:"name"`
	Page   string `json:"page"`
	Query  string `json:"query,omitempty"`
	Pinned *bool  `json:"pinned,omitempty"` // if nil, an existing view keeps its pinned state
}

// Pin is the request body that sets whether a saved view is shown on the overview page.
type Pin struct {
	Pinned *bool `json:"pinned"`
}

func invalid(format string, args ...any) error {
	return api.Refuse(api.ErrUnprocessable, format, args...)
}

// Check validates the time zone, theme and columns that the change sets. It returns an API error for
// the first invalid value.
func (c *Change) Check() error {
	if zone := c.TimeZone; zone != nil && *zone != "" {
		if _, err := api.LoadZone(*zone); err != nil || *zone == "Local" {
			return invalid("The time zone %.80q is unknown. Use a name such as Europe/Berlin, America/New_York or UTC.", *zone)
		}
	}
	if c.Theme != nil && !slices.Contains([]string{"", "light", "dark"}, *c.Theme) {
		return invalid("The theme must be light, dark or empty, not %.80q.", *c.Theme)
	}
	if c.DeviceColumns != nil {
		return checkColumns(*c.DeviceColumns)
	}
	return nil
}

func checkColumns(columns []string) error {
	if len(columns) > MaxColumns {
		return invalid("The device list can have at most %d columns, not %d.", MaxColumns, len(columns))
	}
	for i, name := range columns {
		if name == "" || len(name) > MaxColumnBytes || !isPlainText(name) {
			return invalid("A column name must be one line of 1 to %d bytes.", MaxColumnBytes)
		}
		if slices.Contains(columns[:i], name) {
			return invalid("The column %q is listed twice.", name)
		}
	}
	return nil
}

func isPlainText(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl)
}

// Apply validates a change, and replaces the fields of p that the change sets.
func (p *Preferences) Apply(c *Change) error {
	if err := c.Check(); err != nil {
		return err
	}
	replace(&p.TimeZone, c.TimeZone)
	replace(&p.Theme, c.Theme)
	replace(&p.NoShortcuts, c.NoShortcuts)
	replace(&p.DeviceColumns, c.DeviceColumns)
	return nil
}

func replace[T any](field, value *T) {
	if value != nil {
		*field = *value
	}
}

// SaveView validates a view and adds it to the preferences with the given ID. If a view with the same
// page and name exists, SaveView updates that view instead. It returns the saved view.
func (p *Preferences) SaveView(n *NewView, id uint64) (View, error) {
	name := strings.TrimSpace(n.Name)
	query, err := url.ParseQuery(strings.TrimPrefix(n.Query, "?"))
	encoded := query.Encode()
	switch {
	case name == "" || utf8.RuneCountInString(name) > MaxViewName || !isPlainText(name):
		return View{}, invalid("The name of a view must be one line of 1 to %d characters.", MaxViewName)
	case !slices.Contains([]string{PageDevices, PageData, PageMap}, n.Page):
		return View{}, invalid("The page of a view must be devices, data or map, not %.80q.", n.Page)
	case err != nil:
		return View{}, invalid("The query of the view cannot be read: %v.", err)
	case len(encoded) > MaxQueryBytes:
		return View{}, invalid("The query of a view can have at most %d bytes, not %d.", MaxQueryBytes, len(encoded))
	}
	i := slices.IndexFunc(p.Views, func(v View) bool { return v.Page == n.Page && v.Name == name })
	if i < 0 {
		i = len(p.Views)
		if i >= MaxViews {
			return View{}, api.Refuse(api.ErrLimit, "You have reached the limit of %d saved views. Delete a view first.", i)
		}
		p.Views = append(p.Views, View{ID: id, Name: name, Page: n.Page})
	}
	p.Views[i].Query = encoded
	replace(&p.Views[i].Pinned, n.Pinned)
	return p.Views[i], nil
}

// FindView returns the index in p.Views of the view with the given ID, or api.ErrNotFound.
func (p *Preferences) FindView(id uint64) (int, error) {
	i := slices.IndexFunc(p.Views, func(v View) bool { return v.ID == id })
	if i < 0 {
		return 0, api.Refuse(api.ErrNotFound, "You have no saved view with ID %d.", id)
	}
	return i, nil
}
