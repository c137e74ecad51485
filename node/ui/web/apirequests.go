package web

import (
	"net/http"
	"slices"
	"sync"
)

// apiRequestsPage lists the API requests that a page makes. Any page shows it with ?as=json.
type apiRequestsPage struct {
	Of       Link
	Requests []string
}

// load returns the view of the page. With ?as=json it returns instead the list of API requests that
// the page makes.
func (page Page) load(v *Visit) (View, error) {
	if v.URL.Query().Get("as") != "json" {
		return page.Show(v)
	}
	var mu sync.Mutex
	p := &apiRequestsPage{Of: Link{Address: v.AddressWith("as", "")}}
	// Load the page with copies of the visit and the site, in which the API handler records each GET request.
	recording := *v
	site := *v.Site
	recording.Site = &site
	site.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v.Site.API.ServeHTTP(w, r)
		mu.Lock()
		defer mu.Unlock()
		if r.Method == http.MethodGet && !slices.Contains(p.Requests, r.RequestURI) {
			p.Requests = append(p.Requests, r.RequestURI)
		}
	})
	shown, err := page.Show(&recording)
	p.Of.Name = shown.Title
	return View{
		Template: "api-requests", Title: "As JSON", Section: shown.Section, Data: p, Redirect: shown.Redirect,
	}, err
}
