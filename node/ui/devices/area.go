package devices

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
			"find":                 {InScope: true, Show: showSearch},
			"e/{endpoint...}":      {InScope: true, Show: redirectToDevice},
			"devices/{id}/delete":  {Show: showDeletion, Actions: map[string]web.FormAction{"delete": deleteDevice}},
			"devices/{id}/erase":   {Show: showErase, Actions: eraseActions},
			"devices/{id}/replace": {Show: showReplace, Actions: replaceActions},
			"devices/columns": {InScope: true, Show: showColumnsForm, Actions: map[string]web.FormAction{
				"save": saveColumns, "reset": resetColumns, "find": web.ShowFormAgain,
			}},
			"devices.csv":              {InScope: true, Send: web.Export(sendDevicesCSV)},
			"devices":                  {InScope: true, Show: showDevices},
			"devices/{id}/end-devices": {InScope: true, Show: deviceview.WithHeader("end-devices", showEndDevices)},
			"devices/{id}/events":      {InScope: true, Show: deviceview.WithHeader("events", showEvents)},
			"devices/{id}/timeline":    {InScope: true, Show: deviceview.WithHeader("timeline", showTimeline)},
			"devices/{id}/location":    {InScope: true, Show: deviceview.WithHeader("location", showLocation)},
			"devices/{id}/attributes": {
				Show: deviceview.WithHeader("attributes", showAttributes), Actions: attributeActions, InScope: true,
			},
			"devices/{id}/traffic": {InScope: true, Show: deviceview.WithHeader("traffic", showDeviceTraffic)},
			"traffic":              {InScope: true, Show: showRanking},
			"traffic.csv":          {InScope: true, Send: web.Export(sendTrafficCSV)},
			"map":                  {InScope: true, Show: showMap},
			"devices/{id}/messages": {
				Show: showMessages, Actions: map[string]web.FormAction{"record": recordMessages},
			},
		},
		MainMenu: web.Menu{
			{
				Order: 20, Name: "Devices", Address: "devices", Needs: access.InventoryRead, Icon: "devices",
				Section: "devices", OnPhone: true,
			},
			{
				Order: 22, Name: "Map", Address: "map", Needs: access.InventoryRead, Icon: "map", Section: "map",
				Keywords: "location position track gps",
				Link:     web.MapURLOfFilter,
			},
		},
		SearchItems: web.Menu{
			{
				Order: 40, Name: "Silent devices", Address: "devices?q=state:late,lost", Needs: access.InventoryRead,
				Keywords: "late lost offline missing",
			},
			{
				Order: 39, Name: "Traffic of devices", Address: "traffic", Needs: access.InventoryRead,
				Keywords: "bytes datagrams handshakes retransmissions sim",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 15, Section: "Objects", Name: "End devices", Address: "end-devices", Needs: access.InventoryRead},
			{Order: 40, Section: "History", Name: "Events", Address: "events", Needs: access.DataRead},
			{Order: 35, Section: "History", Name: "Timeline", Address: "timeline", Needs: access.InventoryRead},
			{Order: 42, Section: "History", Name: "Messages", Address: "messages", Needs: access.DataRead},
			{Order: 44, Section: "History", Name: "Traffic", Address: "traffic", Needs: access.InventoryRead},
			{Order: 97, Section: "Details", Name: "Location", Address: "location", Needs: access.InventoryRead},
			{Order: 95, Section: "Details", Name: "Attributes", Address: "attributes", Needs: access.InventoryRead},
		},
	}
}
