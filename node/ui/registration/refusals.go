package registration

import (
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// refusedPage lists the rejected devices.
type refusedPage struct {
	fleetview.Rejections
	HasAllowed bool // the user has just allowed a bootstrap
}

func showRefused(v *web.Visit) (web.View, error) {
	list, err := fleetview.LoadRejections(v, fleetview.MaxRejectionRows)
	return web.View{Template: "refusals", Title: "Rejected devices", Section: "devices", Data: refusedPage{list, v.JustSaved()}}, err
}
