package registration

import (
	"dormouse/node/ui/parts/fleetview/rejections"
	"dormouse/node/ui/web"
)

// refusedPage lists the rejected devices.
type refusedPage struct {
	rejections.List
	HasAllowed bool // the user has just allowed a bootstrap
}

func showRefused(v *web.Visit) (web.View, error) {
	list, err := rejections.LoadRecent(v, rejections.MaxRows)
	return web.View{Template: "refusals", Title: "Rejected devices", Section: "devices", Data: refusedPage{list, v.JustSaved()}}, err
}
