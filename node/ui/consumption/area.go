// Package consumption has the page that shows the consumption of meters per day or month, and its downloads.
package consumption

import (
	"embed"

	"dormouse/node/service/consumption"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// pagePath is the address of the page. The addresses of the downloads add the extension of the file.
const pagePath = web.Root + "consumption"

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"consumption":      {Show: showConsumption, InScope: true},
			"consumption.csv":  {Send: sendExport(consumption.CSV), InScope: true},
			"consumption.xlsx": {Send: sendExport(consumption.Excel), InScope: true},
		},
		MainMenu: web.Menu{
			{
				Order: 28, Name: "Consumption", Address: "consumption", Needs: web.DataPermissions, Icon: "bars",
				Section: "consumption", Keywords: "meters usage billing water energy monthly daily",
			},
		},
	}
}
