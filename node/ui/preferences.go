package ui

import (
	"net/http"
	"net/url"
	"time"

	"dormouse/node/backend"
)

// preferences holds the user's display settings. They live in a cookie, so that the server can
// apply them to the first page too. A script sets Zone if it is empty.
type preferences struct {
	Zone        string // an IANA name such as Europe/Berlin
	Theme       string // light, dark, or "" to follow the system
	NoShortcuts bool   // single-key shortcuts are switched off
}

const preferencesCookie = "dormouse-ui"

// readPreferences reads the cookie. Missing or invalid values keep their defaults.
func readPreferences(r *http.Request) (t preferences) {
	c, err := r.Cookie(preferencesCookie)
	if err != nil {
		return t
	}
	query, err := url.ParseQuery(c.Value)
	if err != nil {
		return t
	}
	t.Zone, t.NoShortcuts = query.Get("zone"), query.Get("keys") == "off"
	if theme := query.Get("theme"); theme == "light" || theme == "dark" {
		t.Theme = theme
	}
	return t
}

// zone returns the user's time zone, or UTC if it is unknown.
func (t preferences) zone() *time.Location {
	if t.Zone == "" {
		return time.UTC
	}
	if z, err := backend.LoadZone(t.Zone); err == nil {
		return z
	}
	return time.UTC
}

// setCookie adds the cookie to the response header.
func (t preferences) setCookie(h http.Header) {
	query := url.Values{}
	for name, value := range map[string]string{"zone": t.Zone, "theme": t.Theme} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if t.NoShortcuts {
		query.Set("keys", "off")
	}
	c := http.Cookie{Name: preferencesCookie, Value: query.Encode(), Path: Root, MaxAge: 366 * 24 * 3600, SameSite: http.SameSiteLaxMode}
	h.Add("Set-Cookie", c.String())
}
