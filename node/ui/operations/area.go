// Package operations has the operation lists of a device and of the fleet, the bulk operations, and
// the page of the connector device.
package operations

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"bulk": {Show: showBulkList},
			"bulk/{bulk}": {
				Show: showBulk,
				Actions: map[string]web.FormAction{
					"cancel": web.ChangeAction(cancelBulk), "retry": web.ChangeAction(retryBulk),
				},
			},
			"bulk/{bulk}/results.csv": {Send: web.Export(sendBulkResults)},
			"bulk/new": {
				Show: showBulkForm, Actions: map[string]web.FormAction{"start": web.ChangeAction(startBulk)},
			},
			"connector": {
				Show: showConnector,
				Actions: map[string]web.FormAction{
					"run":    web.ChangeAction(runConnectorCommand),
					"cancel": web.ChangeAction(cancelConnectorOperation),
				},
			},
			"devices/{id}/operations": {
				InScope: true,
				Show:    deviceview.WithHeader("operations", showDeviceOperations), Actions: operationview.Actions,
			},
			"operations/{operation}": {
				InScope: true,
				Show:    showOperation,
				Actions: map[string]web.FormAction{"back": operationview.Cancel, "run": repeatOperation},
			},
			"operations": {
				Show:    showFleetOperations,
				Actions: map[string]web.FormAction{"back": operationview.Cancel, "sweep": setSweep},
			},
			"operations/takeback": web.ConfirmationPage(confirmCancelAll, web.RequireTypedCount(cancelAllOperations)),
			"bulk/change": {
				Show: showSelectionChange, FormTimeout: devicechange.Timeout,
				Actions: map[string]web.FormAction{"change": changeSelection},
			},
		},
		MainMenu: web.Menu{
			{
				Order:   40,
				Name:    "Operations",
				Address: "operations",
				Needs:   access.InventoryRead | access.OperationRead,
				Icon:    "ops",
				Section: "operations",
			},
		},
		SearchItems: web.Menu{
			{Order: 90, Name: "Bulk operations", Address: "bulk", Needs: access.OperationRead, Keywords: "many jobs"},
			{
				Order:    160,
				Name:     "Connector device",
				Address:  "connector",
				Needs:    access.OperationRead,
				Keywords: "migrate invalidate cleanup",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 50, Section: "Operations", Name: "Operations", Address: "operations", Needs: access.OperationRead},
		},
		SettingsTabs: web.Menu{
			{Order: 30, Name: "Connector device", Address: "connector", Needs: access.OperationRead},
		},
	}
}
