package web

import (
	"slices"

	"dormouse/node/api/access"
)

// A MenuItem offers a page in a menu. An area lists its items beside its pages.
type MenuItem struct {
	Order   int // items with a lower order come first
	Name    string
	Address string             // below Root; for a tab of a device, below the device's page
	Needs   access.Permissions // the item is hidden from users who lack these

	// Section is the part of the interface that the item belongs to. An item of the main menu is highlighted on the
	// views of its section. The pages of a device that have the same section share a tab of that name.
	Section string

	// The following fields apply only to the main menu.
	Icon    string              // the name of a symbol in icons.svg
	OnPhone bool                // the item is also in the bar at the bottom of a phone's screen
	Gap     bool                // the item begins a new group
	Count   func(*Visit) string // returns the count beside the name; may be nil
	Link    func(*Visit) string // returns a URL to use in place of Address; may be nil

	Keywords string // further words by which the search field finds the page
}

// Menu holds menu items. A Catalog sorts them by their Order.
type Menu []MenuItem

// add inserts items into the menu, and keeps it sorted.
func (m *Menu) add(items Menu) {
	*m = append(*m, items...)
	slices.SortStableFunc(*m, func(a, b MenuItem) int { return a.Order - b.Order })
}

// menuLink is an item of the main menu as the template shows it.
type menuLink struct {
	Name, Icon, Address string
	Here                bool // the page belongs to its section
	OnPhone             bool // the item is also in the bar at the bottom of a phone's screen
	Gap                 bool

	count func(*Visit) string
}

// CountOf returns the count beside an item of the main menu, or "". An event stream does not update the menu,
// so no count is loaded when the page is rendered for a stream.
func (f *Frame) CountOf(item menuLink) string {
	if item.count == nil || f.forStream {
		return ""
	}
	return item.count(f.visit)
}

// menuLinks returns the items of the main menu that the user may open, and highlights one section.
func menuLinks(v *Visit, section string) (list []menuLink) {
	for _, m := range v.Site.Catalog.MainMenu {
		if v.User != nil && v.Offers(m) {
			address := Root + m.Address
			if m.Link != nil {
				address = m.Link(v)
			}
			onPhone := m.OnPhone || v.IsLimited() && m.Address == limitedStartPage
			list = append(list, menuLink{m.Name, m.Icon, address, m.Section == section, onPhone, m.Gap, m.Count})
		}
	}
	return list
}

// SectionTabs returns the tabs that the user may open, and highlights the tab of the current page.
func (v *Visit) SectionTabs(all Menu) (list []Tab) {
	for _, t := range all {
		if v.Offers(t) {
			list = append(list, Tab{Name: t.Name, Address: Root + t.Address, Here: v.URL.Path == Root+t.Address})
		}
	}
	return list
}
