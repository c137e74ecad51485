package ui

import (
	"slices"

	"dormouse/actors/access"
)

// A menuItem offers a page in a menu. The file that declares the page adds the item in its init.
type menuItem struct {
	order   int // lower ones come first
	name    string
	address string             // below Root; for a tab of a device, below the device's page
	needs   access.Permissions // the item is hidden from users who lack these

	// These are for the main menu.
	icon    string              // of static/icons.svg
	section string              // the item is highlighted on views of this section
	onPhone bool                // the bar at the bottom of a phone has it
	gap     bool                // it begins a new group
	count   func(*visit) string // what stands beside the name; may be nil
	link    func(*visit) string // where it leads from the visit's page; nil: to address

	keywords string // further words by which the search field finds the page
}

// menuItems is a menu, sorted by order.
type menuItems []menuItem

var (
	mainMenu     menuItems
	searchItems  menuItems // pages that the search field finds, besides those of the main menu
	deviceTabs   menuItems
	settingsTabs menuItems
	peopleTabs   menuItems
)

func (m *menuItems) add(item menuItem) {
	*m = append(*m, item)
	slices.SortStableFunc(*m, func(a, b menuItem) int { return a.order - b.order })
}

// menuLink is an item of the main menu as the template shows it.
type menuLink struct {
	Name, Icon, Address string
	Here                bool // the page belongs to its section
	OnPhone             bool // the bar at the bottom of a phone has it
	Gap                 bool

	count func(*visit) string
}

// CountOf returns the count beside an item of the main menu, or "". A stream sends no menu, and so
// reads none.
func (f *frame) CountOf(item menuLink) string {
	if item.count == nil || f.forStream {
		return ""
	}
	return item.count(f.visit)
}

// menuLinks returns the items of the main menu that the user may open, and highlights one section.
func menuLinks(v *visit, section string) (list []menuLink) {
	for _, m := range mainMenu {
		if v.user != nil && v.can(m.needs) {
			address := Root + m.address
			if m.link != nil {
				address = m.link(v)
			}
			list = append(list, menuLink{m.name, m.icon, address, m.section == section, m.onPhone, m.gap, m.count})
		}
	}
	return list
}

// sectionTabs returns the tabs that the user may open, and highlights that of the current page.
func (v *visit) sectionTabs(all menuItems) (list []tab) {
	for _, t := range all {
		if v.can(t.needs) {
			list = append(list, tab{Name: t.name, Address: Root + t.address, Here: v.URL.Path == Root+t.address})
		}
	}
	return list
}
