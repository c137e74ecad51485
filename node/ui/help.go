package ui

func init() {
	pages["keys"] = page{show: func(*visit) (view, error) {
		return view{template: "keys", title: "Keys", section: "me"}, nil
	}}
	pages["parts"] = page{show: showParts}
	searchItems.add(menuItem{order: 180, name: "Keys", address: "keys", keywords: "keyboard shortcuts"})
}

// partsPage is every part in every state, for those who build pages.
type partsPage struct{ Devices, Fates []state }

func showParts(*visit) (view, error) {
	p := partsPage{}
	for _, name := range deviceOrder {
		p.Devices = append(p.Devices, deviceStates[name])
	}
	for _, name := range fateOrder {
		p.Fates = append(p.Fates, fates[name])
	}
	return view{template: "parts", title: "Parts", data: p}, nil
}
