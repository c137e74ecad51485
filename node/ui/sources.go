package ui

import (
	"net/http"
	"slices"
	"sync"
)

// sourcesPage answers ?as=json on any page: the requests of the API that the page is made of.
type sourcesPage struct {
	Of       named
	Requests []string
}

// read is what the page shows or, with ?as=json, what it asks of the API for that.
func (page page) read(v *visit) (view, error) {
	if v.URL.Query().Get("as") != "json" {
		return page.show(v)
	}
	var mu sync.Mutex
	p := &sourcesPage{Of: named{Address: v.addressWith("as", "")}}
	watched, site := *v, *v.site
	watched.site = &site
	site.API = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		v.site.API.ServeHTTP(w, r)
		mu.Lock()
		defer mu.Unlock()
		if r.Method == http.MethodGet && !slices.Contains(p.Requests, r.RequestURI) {
			p.Requests = append(p.Requests, r.RequestURI)
		}
	})
	shown, err := page.show(&watched)
	p.Of.Name = shown.title
	return view{template: "sources", title: "As JSON", section: shown.section, data: p, to: shown.to}, err
}
