package deviceview

import (
	"slices"

	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// deviceTab stands for a section of a device's pages, and links to the first of them.
type deviceTab struct {
	Name, Address, Part string
	Here                bool
	Count, Means        string // a badge: the number of new items, and its label

	pages []web.Tab
}

// addTabs adds a tab for each section of which the user may open a page. current is the last segment of the page's URL.
func (top *Header) addTabs(v *web.Visit, current string) {
	d := top.Device
	for _, item := range v.Site.Catalog.DeviceTabs {
		if !v.OffersDeviceTab(item) || item.Address != current && !top.hasPage(item.Address) {
			continue
		}
		page := web.Tab{Name: item.Name, Address: web.DeviceURL(d.ID, item.Address), Here: item.Address == current}
		at := slices.IndexFunc(top.Tabs, func(t deviceTab) bool { return t.Name == item.Section })
		if at < 0 {
			at = len(top.Tabs)
			top.Tabs = append(top.Tabs, deviceTab{Name: item.Section, Address: page.Address, Part: item.Address})
		}
		tab := &top.Tabs[at]
		tab.pages = append(tab.pages, page)
		tab.Here = tab.Here || page.Here
		switch {
		case item.Address == "alarms":
			tab.Count, tab.Means = openAlarms(d)
		case item.Address == "operations" && current != "operations" && current != "shell": // these show the results
			tab.Count, tab.Means = unreadResults(v, d.ID)
		}
	}
	for _, tab := range top.Tabs {
		if tab.Here && len(tab.pages) > 1 {
			top.Pages = tab.pages
		}
	}
}

// hasPage reports whether a page is relevant for the device.
func (top *Header) hasPage(page string) bool {
	switch page {
	case "location":
		return top.Device.HasObject("6") || top.Device.Position.Known()
	case "end-devices":
		return top.Gateway == nil && top.Device.HasObject("25")
	case "firmware", "messages":
		return top.Gateway == nil
	case "desired":
		return top.Desired != nil
	}
	return true
}

// openAlarms returns the count and the label for the tab Alarms. Both are "" if no alarm is open.
func openAlarms(d *Device) (count, means string) {
	open := int64(0)
	for _, n := range d.Alarms {
		open += n
	}
	if open == 0 {
		return "", ""
	}
	return words.Number(open), "open"
}
