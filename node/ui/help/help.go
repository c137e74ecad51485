package help

import "dormouse/node/ui/web"

// partsPage shows every state icon, as a reference for developers of pages.
type partsPage struct{ Devices, Operations []web.Look }

func showParts(*web.Visit) (web.View, error) {
	p := partsPage{}
	for _, name := range web.DeviceOrder {
		p.Devices = append(p.Devices, web.DeviceLooks[name])
	}
	for _, name := range web.OperationOrder {
		p.Operations = append(p.Operations, web.OperationLooks[name])
	}
	return web.View{Template: "component-gallery", Title: "Parts", Data: p}, nil
}
