package help

import (
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/statelook"
)

// partsPage shows every state icon, as a reference for developers of pages.
type partsPage struct{ Devices, Operations []statelook.Look }

func showParts(*web.Visit) (web.View, error) {
	p := partsPage{}
	for _, name := range statelook.DeviceOrder {
		p.Devices = append(p.Devices, statelook.Devices[name])
	}
	for _, name := range statelook.OperationOrder {
		p.Operations = append(p.Operations, statelook.Operations[name])
	}
	return web.View{Template: "component-gallery", Title: "Parts", Data: p}, nil
}
