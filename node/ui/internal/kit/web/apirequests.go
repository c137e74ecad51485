package ui

import (
	"net/http"
	"slices"
	"sync"
)

// apiRequestsPage lists the API requests that a page makes. Any page shows it with ?as=json.
type apiRequestsPage struct {
	Of       pageLink
	Requests []string
}

// load returns the view of the page. With ?as=json it returns instead the list of API requests that
// the page makes.
func (page page) load(v *visit) (view, error) {
	if v.URL.Query().Get("as") != "json" {
		return page.show(v)
	}
	var mu sync.Mutex
	p := &apiRequestsPage{Of: pageLink{Address: v.addressWith("as", "")}}
	// Load the page with copies of the visit and the site, whose API notes each GET.
	recording, site := *v, *v.site
	recording.site = &site
	site.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v.site.API.ServeHTTP(w, r)
		mu.Lock()
		defer mu.Unlock()
		if r.Method == http.MethodGet && !slices.Contains(p.Requests, r.RequestURI) {
			p.Requests = append(p.Requests, r.RequestURI)
		}
	})
	shown, err := page.show(&recording)
	p.Of.Name = shown.title
	return view{template: "api-requests", title: "As JSON", section: shown.section, data: p, redirect: shown.redirect}, err
}
