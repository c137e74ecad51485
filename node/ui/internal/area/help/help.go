package ui

func init() {
	pages["keys"] = page{show: func(*visit) (view, error) {
		return view{template: "shortcuts", title: "Keys", section: "me"}, nil
	}}
	pages["parts"] = page{show: showParts}
	searchItems.add(menuItem{order: 180, name: "Keys", address: "keys", keywords: "keyboard shortcuts"})
}

// partsPage shows every state icon, as a reference for developers of pages.
type partsPage struct{ Devices, Operations []state }

func showParts(*visit) (view, error) {
	p := partsPage{}
	for _, name := range deviceStateOrder {
		p.Devices = append(p.Devices, deviceStates[name])
	}
	for _, name := range operationStateOrder {
		p.Operations = append(p.Operations, operationStates[name])
	}
	return view{template: "component-gallery", title: "Parts", data: p}, nil
}
