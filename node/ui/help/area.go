// Package help has the manual, the API reference, the list of keyboard shortcuts and the gallery of
// state icons.
package help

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
			"keys": {InScope: true, Show: func(*web.Visit) (web.View, error) {
				return web.View{Template: "shortcuts", Title: "Keys", Section: "me"}, nil
			}},
			"parts":              {InScope: true, Show: showParts},
			"help":               {InScope: true, Show: showManual},
			"help/{page...}":     {InScope: true, Show: showManual},
			"help/openapi":       {InScope: true, Show: showOpenAPI},
			"help/openapi/{tag}": {InScope: true, Show: showOpenAPI},
		},
		SearchItems: web.Menu{
			{Order: 180, Name: "Keys", Address: "keys", Keywords: "keyboard shortcuts"},
			{Order: 190, Name: "Manual", Address: "help", Keywords: "help documentation docs glossary"},
			{Order: 191, Name: "API reference", Address: "help/openapi", Keywords: "help openapi http rest routes"},
		},
	}
}
