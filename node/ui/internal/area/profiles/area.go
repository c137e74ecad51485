// Package profiles has the pages of settings profiles, and the tabs that compare devices and show a
// device's desired state.
package profiles

import (
	"embed"

	"dormouse/actors/access"
	"dormouse/node/ui/internal/kit/desiredstate"
	"dormouse/node/ui/internal/kit/devicepage"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/operationview"
	"dormouse/node/ui/internal/kit/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"devices/{id}/compare": {Show: devicepage.WithHeader("compare", showCompare),
				Actions: map[string]web.FormAction{
					"sync": writeChosenValues, "refresh": refreshComparedValues, "back": operationview.Cancel,
					"profile": saveAsProfile, "forget": deleteProfile,
					"keep": keepChosenValues,
				}},
			"devices/{id}/desired": {
				Show:    devicepage.WithHeader("desired", showDesiredState),
				Actions: map[string]web.FormAction{"read": readKeptValues, "stop": stopKeeping},
			},
			"devices/keep": {Show: showDesiredForm, Actions: map[string]web.FormAction{
				"preview": web.ShowFormAgain, "keep": setDesiredState, "waves": setDesiredState,
			}},
			"profiles": {Show: showProfiles, Actions: map[string]web.FormAction{"forget": deleteProfile}},
			"profiles/edit": {
				Show: showProfile, Actions: map[string]web.FormAction{"save": forms.ChangeAction(saveProfile)},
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
				Order: 41, Name: "Set and keep a value", Address: "devices/keep", Needs: desiredstate.KeepPermissions,
				Keywords: "write setting configure desired state profile",
			},
		},
		DeviceTabs: web.Menu{
			{Order: 110, Name: "Compare", Address: "compare", Needs: access.DataRead},
			{Order: 120, Name: "Desired state", Address: "desired", Needs: access.InventoryRead | access.DataRead},
		},
	}
}
