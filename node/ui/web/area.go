package web

import (
	"cmp"
	"html/template"
	"io/fs"
	"slices"
	"strings"

	"dormouse/node/ui/web/manual"
)

// An Area is one part of the web interface, such as the alarms. It declares its pages, and what it
// adds to the menus that all areas share. Each menu is sorted by the order of its items.
type Area struct {
	// Templates holds the area's template files. Their names end in ".html".
	Templates fs.FS
	// Pages holds the pages by their patterns below Root, in the syntax of http.ServeMux.
	Pages map[string]Page

	MainMenu     Menu
	SearchItems  Menu // pages that the search field finds, besides those of the main menu
	DeviceTabs   Menu // tabs of the page of a device
	SettingsTabs Menu // tabs of the section "Settings"
	PeopleTabs   Menu // tabs of the section "Users"
}

// A Catalog holds the pages, menus and templates of all areas. It does not change once it is built.
type Catalog struct {
	// Pages holds all pages by their patterns below Root.
	Pages map[string]Page
	// The menus hold the items of all areas, in the order in which pages show them.
	MainMenu, SearchItems, DeviceTabs, SettingsTabs, PeopleTabs Menu

	templates  *template.Template
	helpTopics map[string]string
	outcomes   Outcomes
}

// NewCatalog merges areas. The argument parts holds the templates that several areas use, and
// topics maps the patterns of pages to the parts of the manual that explain them.
//
// NewCatalog panics if two areas have the same pattern or if a template cannot be parsed. Both are
// errors in the program.
func NewCatalog(areas []Area, parts []fs.FS, topics map[string]string) *Catalog {
	c := &Catalog{Pages: map[string]Page{}, helpTopics: topics}
	templateDirs := slices.Clone(parts)
	for _, a := range areas {
		for pattern, p := range a.Pages {
			if _, exists := c.Pages[pattern]; exists {
				panic("ui: two areas declare the page " + pattern)
			}
			c.Pages[pattern] = p
		}
		c.MainMenu.add(a.MainMenu)
		c.SearchItems.add(a.SearchItems)
		c.DeviceTabs.add(a.DeviceTabs)
		c.SettingsTabs.add(a.SettingsTabs)
		c.PeopleTabs.add(a.PeopleTabs)
		templateDirs = append(templateDirs, a.Templates)
	}
	c.templates = ParseTemplates(templateDirs...)
	return c
}

// WithOutcomes sets the messages of the actions, and returns c. It is part of building the catalog.
func (c *Catalog) WithOutcomes(all Outcomes) *Catalog {
	c.outcomes = all
	return c
}

// HasTemplate reports whether a template with the given name is defined.
func (c *Catalog) HasTemplate(name string) bool { return c.templates.Lookup(name) != nil }

// HelpTopic returns the part of the manual that explains the page with the given pattern. A page
// without a topic of its own gets that of the nearest pattern above it, or "" if there is none.
func (c *Catalog) HelpTopic(pattern string) string {
	for ; pattern != ""; pattern = pattern[:max(strings.LastIndex(pattern, "/"), 0)] {
		if topic := c.helpTopics[pattern]; topic != "" {
			return topic
		}
	}
	return ""
}

// helpAddress returns the address of the part of the manual that explains the visit's page.
func (v *Visit) helpAddress() string {
	topic := v.Site.Catalog.HelpTopic(strings.TrimPrefix(v.Pattern, Root))
	return manual.Address(cmp.Or(topic, manual.Index))
}
