// Package data has the charts of measurements, both of one device and of many devices.
package data

import (
	"embed"

	"dormouse/actors/access"
	"dormouse/node/ui/internal/kit/devicepage"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/recording"
	"dormouse/node/ui/internal/kit/web"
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
				Show:    devicepage.WithHeader("measurements", showMeasurements),
				Actions: map[string]web.FormAction{"record": recording.RecordOfDevice},
			},
			"data/small": {InScope: true, Show: showSmallChart},
		},
		MainMenu: web.Menu{
			{
				Order: 27, Name: "Data", Address: "data", Needs: pageurl.DataPermissions, Icon: "chart",
				Section: "data", Keywords: "chart measurements outliers",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 20, Name: "Measurements", Address: "measurements", Needs: access.DataRead},
		},
	}
}
