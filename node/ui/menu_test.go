package ui

import (
	"strings"
	"testing"
)

// Each menu item leads to a page, and no two items of a menu have the same order.
func TestMenuItems(t *testing.T) {
	for _, m := range []struct {
		items  menuItems
		prefix string
	}{{mainMenu, ""}, {searchItems, ""}, {settingsTabs, ""}, {peopleTabs, ""}, {deviceTabs, "devices/{id}/"}} {
		for i, item := range m.items {
			path, _, _ := strings.Cut(m.prefix+item.address, "?")
			if _, found := pages[strings.TrimSuffix(path, "/")]; !found && path != "" {
				t.Errorf("%q leads to %s, which is no page", item.name, path)
			}
			if i > 0 && m.items[i-1].order >= item.order {
				t.Errorf("%q has the order %d, and follows %q with %d", item.name, item.order, m.items[i-1].name, m.items[i-1].order)
			}
		}
	}
}
