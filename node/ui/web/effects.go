package web

import (
	"maps"
	"net/http"
	"net/url"
	"slices"

	"dormouse/codec/platform"
)

// confirmedField is the form field with the codes of the harmful effects that the user has accepted.
const confirmedField = "confirmed-effect"

// effectsPage is the data of the page that shows the harmful effects of a form. Its button submits the form again.
type effectsPage struct {
	Effects []platform.Effect
	Fields  url.Values // everything that the form has posted, including its XSRF token
	Files   []string   // the names of the file fields, which the user must fill in again
	Address string
	Origin  string // the title of the page with the form, or "" if that page cannot be loaded
}

// askAboutEffects shows the effects for which the API has rejected a form of the page p. It reports whether there were any.
func (s *Site) askAboutEffects(w http.ResponseWriter, v *Visit, p Page) bool {
	page := effectsPage{Effects: v.FormError.Unconfirmed(), Fields: v.PostForm, Address: v.URL.RequestURI()}
	if len(page.Effects) == 0 {
		return false
	}
	if v.MultipartForm != nil {
		page.Files = slices.Sorted(maps.Keys(v.MultipartForm.File))
	}
	origin, err := p.load(v)
	if err == nil {
		page.Origin = origin.Title
	}
	v.FormError = nil
	v.uncached = true // the fields may hold keys
	s.Render(w, v, View{Template: "confirm-effects", Title: "Confirm this change", Data: page, Status: http.StatusConflict})
	return true
}
