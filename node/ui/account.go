package ui

import (
	"net/http"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/ui/words"
)

func init() {
	pages["me"] = page{show: showMe, actions: map[string]formAction{"password": changePassword, "taste": savePreferences}}
	settingsTabs.add(menuItem{order: 40, name: "Your own", address: "me"})
	searchItems.add(menuItem{order: 170, name: "Your password and sessions", address: "me", keywords: "sign out logout theme time zone"})
}

// mePage shows the signed-in user's account, sessions and display preferences.
type mePage struct {
	Name, Tenant, Zone, Theme string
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
func showMe(v *visit) (view, error) {
	t := readPreferences(v.Request)
	home := *v.user
	home.Tenant = home.Home
	list, err := v.site.Access.Tokens(&home, "")
	if err != nil {
		return view{}, err
	}
	p := mePage{Name: v.user.User, Tenant: v.user.Home, Zone: t.zone().String(), Theme: t.Theme, NoShortcuts: t.NoShortcuts, Can: v.user.Permissions.Names(), Changed: v.URL.Query().Has("changed")}
	for _, token := range list {
		if token.Session && token.Expires.After(v.clock.Now.Add(-time.Second)) {
			p.Sessions = append(p.Sessions, sessionRow{token.Label, v.clock.Moment(token.Created), token.ID == v.user.Session})
		}
	}
	return view{template: "account", title: "You", section: "me", data: p}, nil
}

func changePassword(v *visit) (string, error) {
	if v.PostFormValue("new") != v.PostFormValue("again") {
		return "", &pageError{Status: http.StatusUnprocessableEntity, Message: "The new password is not the same twice."}
	}
	home := *v.user
	home.Tenant = home.Home
	err := v.site.Access.ChangePassword(v.Context(), &home, access.Secret(v.PostFormValue("old")), access.Secret(v.PostFormValue("new")))
	return Root + "me?changed", err
}

func savePreferences(v *visit) (string, error) {
	t := preferences{Zone: strings.TrimSpace(v.PostFormValue("zone")), Theme: v.PostFormValue("theme"), NoShortcuts: v.PostFormValue("keys") != "on"}
	if _, err := time.LoadLocation(t.Zone); err != nil || t.Zone == "Local" {
		return "", &pageError{Status: http.StatusUnprocessableEntity, Message: "There is no time zone of that name. Others are Europe/Berlin, America/New_York, UTC."}
	}
	t.setCookie(v.responseHeader)
	return "", nil
}
