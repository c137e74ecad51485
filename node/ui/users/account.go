package users

import (
	"time"

	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// mePage shows the signed-in user's account, sessions and display preferences.
type mePage struct {
	Name, Tenant, Zone, Theme string
	SingleSignOn              bool
	BrowserZone               string
	NoShortcuts               bool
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
func showMe(v *web.Visit) (web.View, error) {
	prefs := &v.Preferences
	atHome := *v.User
	atHome.Tenant = atHome.Home // the account is in the user's own tenant, even while they work in another
	list, err := v.Site.Access.Tokens(&atHome, "")
	if err != nil {
		return web.View{}, err
	}
	p := mePage{
		Name: v.User.User, Tenant: v.User.Home, Zone: prefs.TimeZone, Theme: prefs.Theme,
		NoShortcuts: prefs.NoShortcuts, Can: v.User.InScope().Permissions.Names(), Changed: v.URL.Query().Has("changed"),
	}
	p.SingleSignOn = v.UsesSingleSignOn()
	p.BrowserZone = web.LoadZone(web.ReadBrowserSettings(v.Request).Zone).String()
	for _, token := range list {
		if token.Session && token.Expires.After(v.Clock.Now.Add(-time.Second)) {
			p.Sessions = append(p.Sessions, sessionRow{
				token.Label, v.Clock.Moment(token.Created), token.ID == v.User.Session,
			})
		}
	}
	return web.View{Template: "account", Title: "You", Section: "me", Data: p}, nil
}

// changePassword changes the password of the signed-in user. It does so in the user's own tenant,
// even while they work in another.
func changePassword(v *web.Visit) (string, error) {
	if v.PostFormValue("new") != v.PostFormValue("again") {
		return "", web.InvalidField("again", "The two new passwords do not match.")
	}
	home := *v.User
	home.Tenant = home.Home
	err := v.Site.Access.ChangePassword(v.Context(), &home, access.Secret(v.PostFormValue("old")),
		access.Secret(v.PostFormValue("new")))
	return web.Root + "me?changed", err
}

// savePreferences stores the user's preferences in the cluster. The cookie keeps only the browser's time zone.
func savePreferences(v *web.Visit) (string, error) {
	zone := v.FormText("zone")
	theme := v.PostFormValue("theme")
	noShortcuts := v.PostFormValue("keys") != "on"
	change := preferences.Change{TimeZone: &zone, Theme: &theme, NoShortcuts: &noShortcuts}
	if err := change.Check(); err != nil {
		return "", web.AtField("zone", err) // the other fields offer only valid values
	}
	browser := web.BrowserSettings{Zone: v.PostFormValue("browser-zone")}
	if old := web.ReadBrowserSettings(v.Request); browser.Zone == "" && !old.ZoneChosen {
		browser.Zone = old.Zone
	}
	if err := v.ChangePreferences(change); err != nil {
		return "", err
	}
	browser.SetCookie(v.ResponseHeader)
	return "", nil
}
