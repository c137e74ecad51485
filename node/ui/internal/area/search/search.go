package search

import (
	"net/http"
	"strings"

	"dormouse/node/ui/internal/kit/devicerow"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/web"
)

// searchPage holds the suggestions of the search field.
type searchPage struct {
	Typed string
	Rows  []devicerow.Row
	Pages []web.Link
}

// showSearch handles requests from the search field. While the user types, it suggests pages and
// devices. When the user presses Enter, it redirects to the device with exactly that endpoint name, or
// to the device list if there is no such device.
func showSearch(v *web.Visit) (web.View, error) {
	typed := strings.TrimSpace(v.URL.Query().Get("q"))
	if v.Header.Get("HX-Request") == "" {
		if id, err := devicesearch.IDByEndpoint(v, typed); err != nil || id != "" {
			return web.View{Redirect: web.Root + "devices/" + id}, err
		}
		return web.View{Redirect: pageurl.Devices(typed)}, nil
	}
	p := searchPage{Typed: typed}
	if typed == "" {
		return web.View{Template: "search-results", Data: p}, nil
	}
	p.Pages = findPages(v, typed)
	found, err := devicesearch.Find(v, typed, "", devicesearch.MaxHits)
	for i := range found.Devices {
		p.Rows = append(p.Rows, devicerow.New(&found.Devices[i], v.Clock))
	}
	return web.View{Template: "search-results", Data: p}, err
}

// redirectToDevice serves links from other systems, which know a device only by its endpoint name.
func redirectToDevice(v *web.Visit) (web.View, error) {
	name := v.PathValue("endpoint")
	id, err := devicesearch.IDByEndpoint(v, name)
	if err == nil && id == "" {
		err = &web.Error{Status: http.StatusNotFound, Message: "There is no device with the endpoint name " + name + "."}
	}
	return web.View{Redirect: web.Root + "devices/" + id}, err
}
