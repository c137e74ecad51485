package web

import (
	"slices"

	"dormouse/actors/access"
)

// A menuItem offers a page in a menu. An area lists its items beside its pages.
type menuItem struct {
	Order   int // lower ones come first
	Name    string
	Address string             // below Root; for a tab of a device, below the device's page
	Needs   access.Permissions // the item is hidden from users who lack these

	// These are for the main menu.
	Icon    string              // of static/icons.svg
	Section string              // the item is highlighted on views of this section
	OnPhone bool                // the bar at the bottom of a phone has it
	Gap     bool                // it begins a new group
	Count   func(*Visit) string // what stands beside the name; may be nil
	Link    func(*Visit) string // where it leads from the visit's page; nil: to address

	Keywords string // further words by which the search field finds the page
}

// Menu is a menu, sorted by order.
type Menu []menuItem

// add inserts items into the menu, and keeps it sorted.
func (m *Menu) add(items Menu) {
	*m = append(*m, items...)
	slices.SortStableFunc(*m, func(a, b menuItem) int { return a.Order - b.Order })
}

// menuLink is an item of the main menu as the template shows it.
type menuLink struct {
	Name, Icon, Address string
	Here                bool // the page belongs to its section
	OnPhone             bool // the bar at the bottom of a phone has it
	Gap                 bool

	count func(*Visit) string
}

// CountOf returns the count beside an item of the main menu, or "". A stream sends no menu, and so
// reads none.
func (f *Frame) CountOf(item menuLink) string {
	if item.count == nil || f.forStream {
		return ""
	}
	return item.count(f.visit)
}

// menuLinks returns the items of the main menu that the user may open, and highlights one section.
func menuLinks(v *Visit, section string) (list []menuLink) {
	for _, m := range v.Site.Catalog.MainMenu {
		if v.User != nil && v.Can(m.Needs) {
			address := Root + m.Address
			if m.Link != nil {
				address = m.Link(v)
			}
			list = append(list, menuLink{m.Name, m.Icon, address, m.Section == section, m.OnPhone, m.Gap, m.Count})
		}
	}
	return list
}

// SectionTabs returns the tabs that the user may open, and highlights that of the current page.
func (v *Visit) SectionTabs(all Menu) (list []Tab) {
	for _, t := range all {
		if v.Can(t.Needs) {
			list = append(list, Tab{Name: t.Name, Address: Root + t.Address, Here: v.URL.Path == Root+t.Address})
		}
	}
	return list
}
