// Package profiles has the pages of settings profiles, and the tabs that compare devices and show a
// device's desired state.
package profiles

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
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
			"devices/{id}/compare": {Show: deviceview.WithHeader("compare", showCompare),
				Actions: map[string]web.FormAction{
					"sync": writeChosenValues, "refresh": refreshComparedValues, "back": operationview.Cancel,
					"profile": explainTakenName(saveAsProfile, "Choose another name, or tick the box to replace that profile."),
					"forget":  deleteProfile, "keep": keepChosenValues,
				}},
			"devices/{id}/desired": {
				Show:    deviceview.WithHeader("desired", showDesiredState),
				Actions: map[string]web.FormAction{"read": readKeptValues, "stop": stopKeeping},
			},
			"devices/keep": {Show: showDesiredForm, Actions: map[string]web.FormAction{
				"preview": web.ShowFormAgain, "keep": setDesiredState, "waves": setDesiredState,
			}},
			"profiles": {Show: showProfiles, Actions: map[string]web.FormAction{"forget": deleteProfile}},
			"profiles/edit": {
				Show: showProfile, Actions: map[string]web.FormAction{
					"save": explainTakenName(web.ChangeAction(saveProfile), "Choose another name."),
				},
			},
		},
		MainMenu: web.Menu{
			{
				Order: 24, Name: "Profiles", Address: "profiles", Needs: access.InventoryRead | access.DataRead,
				Icon: "copy", Section: "profiles",
				Keywords: "keep settings desired state drift configuration",
			},
		},
		SearchItems: web.Menu{
			{
				Order: 41, Name: "Set and keep a value", Address: "devices/keep", Needs: campaignview.KeepPermissions,
				Keywords: "write setting configure desired state profile",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 110, Section: "Settings", Name: "Compare", Address: "compare", Needs: access.DataRead},
			{Order: 120, Section: "Settings", Name: "Desired state", Address: "desired", Needs: access.InventoryRead | access.DataRead},
		},
	}
}
