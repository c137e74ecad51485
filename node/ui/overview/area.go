// Package overview has the start page, which shows what needs attention, or how to connect the first
// device.
package overview

import (
	"embed"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package. vocabulary provides the wording of the audit entries
// that the overview shows.
func Area(vocabulary auditlog.Vocabulary) web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"{$}": {Show: vocabulary.PassTo(showOverview), Actions: map[string]web.FormAction{
				"tomorrow": web.Undoable(setProblemAside, "back", "id"), "forever": web.Undoable(setProblemAside, "back", "id"),
				"back": setProblemAside,
			}},
			"menu": {InScope: true, Show: func(*web.Visit) (web.View, error) {
				return web.View{Template: "more-menu", Title: "More", Section: "menu"}, nil
			}},
		},
		MainMenu: web.Menu{
			{
				Order:   10,
				Name:    "Overview",
				Needs:   access.InventoryRead,
				Icon:    "overview",
				Section: "overview",
				OnPhone: true,
			},
		},
	}
}
