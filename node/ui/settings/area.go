// Package settings has the page of the tenant's retention rules, which is a tab of the section
// "Settings".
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
		},
		SettingsTabs: web.Menu{
			{Order: 20, Name: "Retention", Address: "settings/retention", Needs: access.TenantRead},
		},
	}
}
