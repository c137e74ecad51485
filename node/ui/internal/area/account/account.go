package ui

import (
	"cmp"
	"time"

	"dormouse/actors/access"
	"dormouse/node/internal/front/preferences"
	"dormouse/node/ui/words"
)

func init() {
	pages["me"] = page{show: showMe, actions: map[string]formAction{"password": changePassword, "taste": savePreferences}}
	settingsTabs.add(menuItem{order: 40, name: "Your account", address: "me"})
	searchItems.add(menuItem{order: 170, name: "Your password and sessions", address: "me", keywords: "sign out logout theme time zone"})
}

// mePage shows the signed-in user's account, sessions and display preferences.
type mePage struct {
	Name, Tenant, Zone, Theme string
	SingleSignOn              bool
	BrowserZone               string
	NoShortcuts               bool
	Stored                    bool // the cluster stores the preferences, not the browser
	Can                       []string
	Sessions                  []sessionRow
	Changed                   bool // the password was just changed
}

type sessionRow struct {
	Browser string
	Since   words.Moment
	Here    bool
}

// showMe shows the signed-in user's account, with the sessions that have not expired.
func showMe(v *visit) (view, error) {
	prefs := &v.preferences
	atHome := *v.user
	atHome.Tenant = atHome.Home // the account is in the user's own tenant, even while they work in another
	list, err := v.site.Access.Tokens(&atHome, "")
	if err != nil {
		return view{}, err
	}
	p := mePage{Name: v.user.User, Tenant: v.user.Home, Zone: prefs.TimeZone, Theme: prefs.Theme, NoShortcuts: prefs.NoShortcuts, Can: v.user.Permissions.Names(), Changed: v.URL.Query().Has("changed")}
	p.SingleSignOn = v.usesSingleSignOn()
	p.BrowserZone, p.Stored = loadZone(readBrowserSettings(v.Request).Zone).String(), v.site.storesPreferences()
	if v.PostForm.Get("do") == "taste" {
		p.Zone, p.Theme, p.NoShortcuts = v.PostForm.Get("zone"), v.PostForm.Get("theme"), v.PostForm.Get("keys") != "on"
	}
	for _, token := range list {
		if token.Session && token.Expires.After(v.clock.Now.Add(-time.Second)) {
			p.Sessions = append(p.Sessions, sessionRow{token.Label, v.clock.Moment(token.Created), token.ID == v.user.Session})
		}
	}
	return view{template: "account", title: "You", section: "me", data: p}, nil
}

// usesSingleSignOn reports whether the signed-in user comes from the provider.
func (v *visit) usesSingleSignOn() bool {
	self, err := v.site.Access.Self(v.user)
	return err == nil && self.IsExternal()
}

// changePassword changes the password of the signed-in user. It does so in the user's own tenant,
// even while they work in another.
func changePassword(v *visit) (string, error) {
	if v.PostFormValue("new") != v.PostFormValue("again") {
		return "", invalidInput("The two new passwords do not match.")
	}
	home := *v.user
	home.Tenant = home.Home
	err := v.site.Access.ChangePassword(v.Context(), &home, access.Secret(v.PostFormValue("old")), access.Secret(v.PostFormValue("new")))
	return Root + "me?changed", err
}

// savePreferences stores the user's choices in the cluster, or in the cookie until the cluster can.
func savePreferences(v *visit) (string, error) {
	zone, theme, noShortcuts := v.formText("zone"), v.PostFormValue("theme"), v.PostFormValue("keys") != "on"
	change := preferences.Change{TimeZone: &zone, Theme: &theme, NoShortcuts: &noShortcuts}
	if err := change.Check(); err != nil {
		return "", err
	}
	browser := browserSettings{Zone: v.PostFormValue("browser-zone")}
	if old := readBrowserSettings(v.Request); browser.Zone == "" && !old.ZoneChosen {
		browser.Zone = old.Zone
	}
	if v.site.storesPreferences() {
		if err := v.changePreferences(change); err != nil {
			return "", err
		}
	} else {
		browser = browserSettings{Zone: cmp.Or(zone, browser.Zone), ZoneChosen: zone != "", Theme: theme, NoShortcuts: noShortcuts}
	}
	browser.setCookie(v.responseHeader)
	return "", nil
}
