// Package data has the charts of measurements, both of one device and of many devices, and the import of readings.
package data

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
			"data": {InScope: true, Show: showData},
			"devices/{id}/measurements": {
				InScope: true,
				Show:    deviceview.WithHeader("measurements", showMeasurements),
				Actions: map[string]web.FormAction{"record": deviceview.RecordOfDevice},
			},
			"data/import": {Send: serveImport},
			"data/small":  {InScope: true, Show: showSmallChart},
		},
		MainMenu: web.Menu{
			{
				Order: 27, Name: "Data", Address: "data", Needs: web.DataPermissions, Icon: "chart",
				Section: "data", Keywords: "chart measurements outliers",
			},
		},
		SearchItems: web.Menu{
			{Order: 127, Name: "Import readings", Address: "data/import", Needs: importPermissions, Keywords: "history measurements csv excel parquet"},
		},
		DeviceTabs: web.Menu{
			{Order: 20, Section: "Measurements", Name: "Measurements", Address: "measurements", Needs: access.DataRead},
		},
	}
}
