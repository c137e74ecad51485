package ui

import (
	"strings"
	"testing"

	"dormouse/node/ui/web"
)

// Each menu item leads to a page, and no two items of a menu have the same order.
func TestMenuItems(t *testing.T) {
	c := allPages()
	for _, m := range []struct {
		items  web.Menu
		prefix string
	}{{c.MainMenu, ""}, {c.SearchItems, ""}, {c.SettingsTabs, ""}, {c.PeopleTabs, ""}, {c.DeviceTabs, "devices/{id}/"}} {
		for i, item := range m.items {
			path, _, _ := strings.Cut(m.prefix+item.Address, "?")
			if _, found := c.Pages[strings.TrimSuffix(path, "/")]; !found && path != "" {
				t.Errorf("%q leads to %s, which is no page", item.Name, path)
			}
			if m.prefix != "" && item.Section == "" {
				t.Errorf("the page %q of a device has no section, and so no tab", item.Name)
			}
			if i > 0 && m.items[i-1].Order >= item.Order {
				t.Errorf("%q has the order %d, and follows %q with %d",
					item.Name, item.Order, m.items[i-1].Name, m.items[i-1].Order)
			}
		}
	}
}
