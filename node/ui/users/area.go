package users

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package. The vocabulary provides the wording of the
// audit entries that these pages show.
func Area(vocabulary auditlog.Vocabulary) web.Area {
	users := web.Page{Show: showPeople, Actions: map[string]web.FormAction{"add": web.ChangeAction(addUser)}}
	user := web.Page{Show: vocabulary.PassTo(showUser), Actions: map[string]web.FormAction{
		"save": web.ChangeAction(saveUser), "password": web.ChangeAction(setUserPassword),
		"unlock": web.ChangeAction(unlockUser),
		"delete": web.ChangeAction(deleteUser), "revoke": revokeTokenOfUser,
		"enable": web.ChangeAction(enableUser), "reset": web.ChangeAction(resetFactor),
	}}
	policy := web.Page{Show: showPolicy, Actions: map[string]web.FormAction{"save": web.ChangeAction(savePolicy)}}
	return web.Area{
		Templates: templates,
		SettingsTabs: web.Menu{
			{Order: 40, Name: "Your account", Address: "me"},
		},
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
			"people":                        users,
			"people/users/{user}":           user,
			"tenants/{tenant}/users":        users,
			"tenants/{tenant}/users/{user}": user,
			"tenants": {
				Show: showTenants, Actions: map[string]web.FormAction{"add": web.ChangeAction(addTenant)},
			},
			"tenants/{tenant}": {Show: showTenant, Actions: map[string]web.FormAction{
				"save": web.ChangeAction(saveTenant), "status": web.ChangeAction(setTenantStatus),
				"delete": web.ChangeAction(deleteTenant),
			}},
			"people/policy":           policy,
			"tenants/{tenant}/policy": policy,
			"people/tokens": {
				InScope: true,
				Show:    showTokens,
				Actions: map[string]web.FormAction{
					"add": web.ChangeAction(addToken), "revoke": web.ChangeAction(revokeToken),
				},
			},
		},
		MainMenu: web.Menu{
			{
				Order: 70, Name: "Users", Address: "people", Needs: access.UserRead, Icon: "people", Section: "people",
				Gap: true,
			},
		},
		SearchItems: web.Menu{
			{
				Order: 170, Name: "Your password and sessions", Address: "me",
				Keywords: "sign out logout theme time zone second factor totp 2fa",
			},
			{Order: 171, Name: "Your saved views", Address: "views", Keywords: "pinned bookmarks"},
			{
				Order: 110, Name: "Users and roles", Address: "people", Needs: access.UserRead,
				Keywords: "people accounts rights permissions",
			},
			{Order: 120, Name: "Tokens", Address: "people/tokens", Keywords: "api keys"},
			{Order: 130, Name: "Tenants", Address: "tenants", Needs: access.PlatformAdmin, Keywords: "quotas limits"},
		},
		PeopleTabs: web.Menu{
			{Order: 10, Name: "Users", Address: "people", Needs: access.UserRead},
			{Order: 20, Name: "Tokens", Address: "people/tokens"},
			{Order: 25, Name: "Login policy", Address: "people/policy", Needs: access.TenantAdmin},
			{Order: 30, Name: "Tenants", Address: "tenants", Needs: access.PlatformAdmin},
		},
	}
}
