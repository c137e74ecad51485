// Package search serves the search field at the top of every page, and the links that identify a device
// by its endpoint name.
package search

import (
	"embed"

	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"find":            {InScope: true, Show: showSearch},
			"e/{endpoint...}": {InScope: true, Show: redirectToDevice},
		},
	}
}
