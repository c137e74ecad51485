// Package settings has the pages of the tenant's retention rules and of its webhook for waking devices, which are
// tabs of the section "Settings".
package settings

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"settings/waking": {
				Show: showWaking, FormTimeout: testCallTimeout,
				Actions: map[string]web.FormAction{
					"save": saveAndMarkSecrets, "remove": web.ChangeAction(removeWaking),
					"pause": web.Undoable(pauseWaking(true), "resume"), "resume": pauseWaking(false),
					"test": web.ChangeAction(testWaking),
				},
			},
			"settings/retention": {
				Show: showRetention,
				Actions: map[string]web.FormAction{
					"save": web.ChangeAction(saveRetention), "remove": web.ChangeAction(removeRetention),
				},
			},
		},
		SearchItems: web.Menu{
			{
				Order: 150, Name: "Retention", Address: "settings/retention", Needs: access.TenantRead,
				Keywords: "keep data days",
			},
			{Order: 159, Name: "Waking", Address: "settings/waking", Needs: access.TenantAdmin, Keywords: "wake sms webhook trigger"},
		},
		SettingsTabs: web.Menu{
			{Order: 20, Name: "Retention", Address: "settings/retention", Needs: access.TenantRead},
			{Order: 25, Name: "Waking", Address: "settings/waking", Needs: access.TenantAdmin},
		},
	}
}
