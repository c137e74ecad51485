package registration

import (
	"dormouse/node/ui/internal/kit/rejections"
	"dormouse/node/ui/internal/kit/web"
)

func showRefused(v *web.Visit) (web.View, error) {
	list, err := rejections.LoadRecent(v, rejections.MaxRows)
	return web.View{Template: "refusals", Title: "Rejected devices", Section: "devices", Data: list}, err
}
