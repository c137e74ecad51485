// Package account has the pages on which users manage their own password, preferences and saved views.
package account

import (
	"embed"

	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"me": {
				InScope: true,
				Show:    showMe, Actions: map[string]web.FormAction{"password": changePassword, "taste": savePreferences},
			},
			web.SecondFactorPage: {
				InScope: true,
				Show:    showFactor,
				Actions: map[string]web.FormAction{"enrol": enrolFactor, "confirm": confirmFactor, "remove": removeFactor},
			},
			"views": {
				InScope: true,
				Show:    showViews,
				Actions: map[string]web.FormAction{"save": saveView, "pin": pinView, "delete": deleteView},
			},
		},
		SearchItems: web.Menu{
			{
				Order: 170, Name: "Your password and sessions", Address: "me",
				Keywords: "sign out logout theme time zone second factor totp 2fa",
			},
			{Order: 171, Name: "Your saved views", Address: "views", Keywords: "pinned bookmarks"},
		},
		SettingsTabs: web.Menu{
			{Order: 40, Name: "Your account", Address: "me"},
		},
	}
}
