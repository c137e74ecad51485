// Package firmware has the pages of the firmware and software repositories, and the tab that updates
// one device.
package firmware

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
	onePackage := web.Page{Show: showPackage, Actions: map[string]web.FormAction{"change": changePackage}}
	deletion := web.Page{Show: showPackageDeletion, Actions: map[string]web.FormAction{"delete": deletePackage}}
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"devices/{id}/firmware": {
				Show: deviceview.WithHeader("firmware", showDeviceFirmware),
				Actions: map[string]web.FormAction{
					"start": startUpdate, "cancel": cancelUpdate, "software": updateSoftware,
					"uninstall": uninstallSoftware,
				},
			},
			"firmware/packages/{package}":        onePackage,
			"software/packages/{package}":        onePackage,
			"firmware/packages/{package}/delete": deletion,
			"software/packages/{package}/delete": deletion,
			"firmware":                           {Show: showPackages},
			"software":                           {Show: showPackages},
			"firmware/new":                       {Send: serveVersionForm},
			"software/new":                       {Send: serveVersionForm},
		},
		MainMenu: web.Menu{
			{
				Order: 50, Name: "Firmware", Address: "firmware", Needs: access.InventoryRead, Icon: "firmware",
				Section: "firmware", OnPhone: true,
			},
		},
		SearchItems: web.Menu{
			{
				Order: 93, Name: "Software", Address: "software", Needs: access.InventoryRead,
				Keywords: "components packages upload",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 70, Section: "Operations", Name: "Firmware", Address: "firmware", Needs: access.InventoryRead | access.OperationRead},
		},
	}
}
