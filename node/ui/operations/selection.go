package operations

import (
	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/web"
)

// selectionTabs returns a tab for each action that the user may apply to the selected devices.
func selectionTabs(v *web.Visit, here string) (list []web.Tab) {
	params := v.URL.Query()
	add := func(page, kind, name string, needs access.Permissions) {
		params.Set("kind", kind)
		if v.Can(needs) {
			list = append(list, web.Tab{
				Name: name, Address: web.Root + page + "?" + params.Encode(), Here: kind == here,
			})
		}
	}
	add("bulk/new", "command", "Command", access.OperationCreate)
	add("bulk/new", "firmware", "Firmware", access.OperationCreate)
	add("devices/keep", "set", "Set and keep", campaignview.KeepPermissions)
	for _, c := range devicechange.All {
		add("bulk/change", c.Name, c.Title, c.Needs)
	}
	return list
}
