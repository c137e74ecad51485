// Package groups has the tree of device groups, and the pages that show and change one group, or the groups of one device.
package groups

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"groups": {
				Show: showGroups, InScope: true, Actions: map[string]web.FormAction{"add": web.ChangeAction(addGroup)},
			},
			"groups/{group}": {Show: showGroup, InScope: true, Actions: map[string]web.FormAction{
				"add": web.ChangeAction(addSubgroup), "rename": changeGroup(renameGroup),
				"assign": changeGroup(assignDevices), "unassign": changeGroup(unassignDevices),
			}},
			"devices/{id}/groups": {
				InScope: true, Show: deviceview.WithHeader("groups", showDeviceGroups),
				Actions: map[string]web.FormAction{"join": joinGroup, "leave": leaveGroup},
			},
			"groups/{group}/move": {
				Show: showMoveForm, Actions: map[string]web.FormAction{"move": changeGroup(moveGroup)},
			},
			"groups/{group}/remove": web.ConfirmationPage(confirmRemoval, removeGroup),
		},
		DeviceTabs: web.Menu{
			{Order: 96, Section: "Details", Name: "Groups", Address: "groups", Needs: access.InventoryRead},
		},
		MainMenu: web.Menu{
			{
				Order: 21, Name: "Groups", Address: "groups", Needs: access.InventoryRead, Icon: "groups",
				Section: "groups", Keywords: "district site area tree",
			},
		},
	}
}
