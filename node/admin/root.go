package admin

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// offered are the parts of the platform's API that there are.
var offered = map[string]string{"inventory": "/inventory", "identity": "/identity", "deviceControl": "/devicecontrol", "event": "/event", "measurement": "/measurement", "alarm": "/alarm", "user": "/user", "audit": "/audit"}

// offers reports a part: measurements and alarms only where they are kept.
func (s *site) offers(part string) bool {
	return offered[part] != "" && (s.Telemetry != nil || part != "measurement" && part != "alarm")
}

// rootRoutes are the documents that lead to all others.
func (s *site) rootRoutes() []route {
	root := func(_ http.ResponseWriter, r *http.Request) (answer, error) {
		body := platform.AppendPlatform(nil, baseOf(r), s.offers)
		return answer{status: http.StatusOK, media: platform.MediaPlatform, body: body}, nil
	}
	all := linksSchema("PlatformAPI", platform.AppendPlatform(nil, "", s.offers)).require("self") // a node may lack a part
	routes := []route{
		{id: "getRoot", method: "GET", path: "/", serve: public(s.begin), scope: neutral,
			summary: "Show the URLs of the API and of its OpenAPI document", answer: shared("Root"), limit: unlimited, area: "general"},
		{id: "getPlatform", method: "GET", path: platform.PlatformPath, serve: authenticated(root), scope: neutral,
			summary: "Show links to all parts of the API", answer: all, limit: unlimited, area: "platform"},
	}
	for part, path := range offered {
		if links, _ := platform.AppendAPI(nil, path, ""); s.offers(part) {
			name := upperFirst(part) + "API"
			routes = append(routes, route{id: "get" + name, method: "GET", path: path, serve: authenticated(s.part), scope: neutral,
				summary: "Show the links below " + path, answer: linksSchema(name, links), limit: unlimited, area: path[1:]})
		}
	}
	return routes
}

// part is one part of the API at its own address.
func (s *site) part(_ http.ResponseWriter, r *http.Request) (answer, error) {
	body, ok := platform.AppendAPI(nil, r.URL.Path, baseOf(r))
	if !ok {
		return answer{}, api.ErrNotFound
	}
	return answer{status: http.StatusOK, media: platform.MediaPlatform, body: body}, nil
}

// pagesPath is where the web interface lies.
const pagesPath = "/ui/"

// begin tells a program at the root where to go; a browser is led to the pages.
func (s *site) begin(w http.ResponseWriter, r *http.Request) (answer, error) {
	if s.pages && strings.Contains(r.Header.Get("Accept"), "text/html") {
		w.Header().Set("Vary", "Accept")
		return answer{status: http.StatusSeeOther, form: "text/plain", body: []byte{}, location: pagesPath}, nil
	}
	links := map[string]string{"platform": baseOf(r) + platform.PlatformPath, "openapi": baseOf(r) + DocumentPath}
	return answer{status: http.StatusOK, media: platform.MediaPlatform, body: platform.Encode(links)}, nil
}

// orNothing serves the root alone: its pattern takes every address that no resource has,
// and these are not found, whatever the method.
func (s *site) orNothing(root resource) http.Handler {
	plain := s.limited(root)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			s.refuse(w, r, root.area, api.Refuse(api.ErrNotFound, "The API has no resource at the path %s.", r.URL.Path))
			return
		}
		plain.ServeHTTP(w, r)
	})
}
