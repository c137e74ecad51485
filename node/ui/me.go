package ui

import (
	"net/http"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/node/ui/words"
)

func init() {
	pages["me"] = page{show: showMe, acts: map[string]act{"password": changePassword, "taste": keepTastes}}
	settingsTabs.add(menuItem{order: 40, name: "Your own", address: "me"})
	searchItems.add(menuItem{order: 170, name: "Your password and sessions", address: "me", keywords: "sign out logout theme time zone"})
}

// mePage is who is signed in, and how he wants the pages.
type mePage struct {
	Name, Tenant, Zone, Theme string
	Keyless                   bool
	Can                       []string
	Sessions                  []sessionRow
	Changed                   bool // the password, a moment ago
}

type sessionRow struct {
	Browser string
	Since   words.Moment
	Here    bool
}

func showMe(v *visit) (view, error) {
	t := tastesOf(v.Request)
	home := *v.by
	home.Tenant = home.Home
	list, err := v.site.Access.Tokens(&home, "")
	if err != nil {
		return view{}, err
	}
	p := mePage{Name: v.by.User, Tenant: v.by.Home, Zone: t.zone().String(), Theme: t.Theme, Keyless: t.Keyless, Can: v.by.Permissions.Names(), Changed: v.URL.Query().Has("changed")}
	for _, token := range list {
		if token.Session && token.Expires.After(v.clock.Now.Add(-time.Second)) {
			p.Sessions = append(p.Sessions, sessionRow{token.Label, v.clock.Moment(token.Created), token.ID == v.by.Session})
		}
	}
	return view{template: "me", title: "You", section: "me", data: p}, nil
}

func changePassword(v *visit) (string, error) {
	if v.PostFormValue("new") != v.PostFormValue("again") {
		return "", &fault{Status: http.StatusUnprocessableEntity, Message: "The new password is not the same twice."}
	}
	home := *v.by
	home.Tenant = home.Home
	err := v.site.Access.ChangePassword(v.Context(), &home, access.Secret(v.PostFormValue("old")), access.Secret(v.PostFormValue("new")))
	return Root + "me?changed", err
}

func keepTastes(v *visit) (string, error) {
	t := tastes{Zone: strings.TrimSpace(v.PostFormValue("zone")), Theme: v.PostFormValue("theme"), Keyless: v.PostFormValue("keys") != "on"}
	if _, err := time.LoadLocation(t.Zone); err != nil || t.Zone == "Local" {
		return "", &fault{Status: http.StatusUnprocessableEntity, Message: "There is no time zone of that name. Others are Europe/Berlin, America/New_York, UTC."}
	}
	t.keep(v.out)
	return "", nil
}
