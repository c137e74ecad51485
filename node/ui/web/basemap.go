package web

import (
	"cmp"
	"net/http"
	"strings"

	"dormouse/node/service/geo"
)

// baseMap is the background of a map: the built-in outlines, and the operator's tiles if there are
// any.
type baseMap struct {
	Tiles       string // the URL template, or ""
	Attribution string
	origin      string // the scheme and host of Tiles
}

// baseMap returns the background of all maps. The node has already validated the URL template at startup.
func (s *Site) baseMap() baseMap {
	origin, err := geo.TileOrigin(s.MapTiles)
	if err != nil {
		return baseMap{}
	}
	_, host, _ := strings.Cut(origin, "://")
	return baseMap{s.MapTiles, cmp.Or(s.MapAttribution, "Tiles from "+host), origin}
}

// BaseMap returns the argument of the templates "map-canvas" and "map-credit".
func (f *Frame) BaseMap() baseMap { return f.visit.Site.baseMap() }

// allowMapImages lets a page load images from the tile server, and from data: URLs, with which
// Leaflet cancels the loading of a tile.
//
// A content security policy applies to a whole document, and hx-boost navigates without loading a new
// document. Links to and from a page with a map must therefore not use hx-boost.
func (s *Site) allowMapImages(h http.Header) {
	sources := strings.TrimSpace("img-src 'self' data: " + s.baseMap().origin)
	h.Set("Content-Security-Policy", strings.Replace(contentSecurityPolicy, "img-src 'self'", sources, 1))
}
