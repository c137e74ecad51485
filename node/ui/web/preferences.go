package web

import (
	"cmp"
	"net/http"
	"net/url"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/service/login"
	"dormouse/node/ui/web/words"
)

// BrowserSettings is the content of the settings cookie. It holds the browser's time zone. A cookie that an earlier
// release has set can also hold the user's choices, which apply until the user saves preferences.
type BrowserSettings struct {
	Zone        string // an IANA name such as Europe/Berlin
	ZoneChosen  bool   // the user chose Zone, so a sign-in does not replace it
	Theme       string // light, dark, or "" to follow the system
	NoShortcuts bool   // single-key shortcuts are switched off
}

const settingsCookie = "dormouse-ui"

// ReadBrowserSettings reads the cookie. Missing or invalid values keep their defaults.
func ReadBrowserSettings(r *http.Request) (b BrowserSettings) {
	c, err := r.Cookie(settingsCookie)
	if err != nil {
		return b
	}
	query, err := url.ParseQuery(c.Value)
	if err != nil {
		return b
	}
	b.Zone = query.Get("zone")
	b.ZoneChosen = query.Has("chosen")
	b.NoShortcuts = query.Get("keys") == "off"
	if theme := query.Get("theme"); theme == "light" || theme == "dark" {
		b.Theme = theme
	}
	return b
}

// SetCookie adds the cookie to the response header.
func (b BrowserSettings) SetCookie(h http.Header) {
	query := NonEmptyQuery("zone", b.Zone, "theme", b.Theme)
	if b.ZoneChosen {
		query.Set("chosen", "yes")
	}
	if b.NoShortcuts {
		query.Set("keys", "off")
	}
	c := http.Cookie{
		Name: settingsCookie, Value: query.Encode(), Path: Root, MaxAge: 366 * 24 * 3600, SameSite: http.SameSiteLaxMode,
	}
	h.Add("Set-Cookie", c.String())
}

// rememberBrowserZone stores the time zone that the browser reported at sign-in.
func rememberBrowserZone(w http.ResponseWriter, r *http.Request, zone string) {
	if b := ReadBrowserSettings(r); zone != "" && !b.ZoneChosen {
		b.Zone = zone
		b.SetCookie(w.Header())
	}
}

// NewVisit returns the visit for a request. user is nil if nobody is signed in. The user's stored preferences
// take precedence over the browser's settings.
func (s *Site) NewVisit(r *http.Request, user *access.Principal) *Visit {
	v := &Visit{Request: r, Site: s, User: user, Query: r.URL.RawQuery, secrets: &secretVersions{byPath: map[string]string{}}}
	if user != nil {
		v.proof = login.Proof(login.SessionOf(r))
	}
	if user != nil && s.Preferences != nil {
		var err error
		v.Preferences, err = s.Preferences(user)
		if err != nil {
			s.Logger.Warn("cannot load the user's preferences; showing the page without them", "user", user.Actor(),
				"err", err)
		}
	}
	p := &v.Preferences
	browser := ReadBrowserSettings(r)
	p.Theme = cmp.Or(p.Theme, browser.Theme)
	p.NoShortcuts = p.NoShortcuts || browser.NoShortcuts
	if p.TimeZone == "" && browser.ZoneChosen {
		p.TimeZone = browser.Zone
	}
	v.Clock = words.Clock{Now: s.Now(), Zone: LoadZone(cmp.Or(p.TimeZone, browser.Zone))}
	return v
}

// LoadZone returns a time zone, or UTC if it is unknown.
func LoadZone(name string) *time.Location {
	if zone, err := api.LoadZone(name); name != "" && err == nil {
		return zone
	}
	return time.UTC
}

// ChangePreferences stores a change of the user's preferences. Pages read them in v.Preferences.
func (v *Visit) ChangePreferences(c preferences.Change) error {
	return v.Do(http.MethodPut, preferences.Path, c, nil)
}

// ZoneOf returns the time zone of a clock, or UTC if the clock has none.
func ZoneOf(c words.Clock) *time.Location { return cmp.Or(c.Zone, time.UTC) }
