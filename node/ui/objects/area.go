// Package objects has the tabs in which a user works with the LwM2M objects of one device: the object
// browser and the shell.
package objects

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	objects := web.Page{
		Show: deviceview.WithHeader("", showObjects), Actions: objectActions, MaxUpload: maxWriteFormBytes, InScope: true,
	}
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"devices/{id}":                       objects,
			"devices/{id}/o/{object}":            objects,
			"devices/{id}/o/{object}/{instance}": objects,
			"devices/{id}/shell": {
				InScope: true,
				Show:    showShell,
				Actions: web.MergeActions(operationview.Actions, map[string]web.FormAction{"enter": enterCommand}),
			},
			"devices/{id}/shell/complete": {InScope: true, Send: sendCompletions},
		},
		DeviceTabs: web.Menu{
			{Order: 10, Section: "Objects", Name: "Objects", Needs: access.InventoryRead},
			{Order: 60, Section: "Operations", Name: "Shell", Address: "shell", Needs: access.OperationCreate},
		},
	}
}
