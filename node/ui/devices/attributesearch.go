package devices

import (
	"slices"

	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// countInAttributes returns a link to the list of the devices that have the search's plain text in their
// attributes, with their number in the link's name. It returns nil if there are no such devices.
func countInAttributes(v *web.Visit, s search.Search) (*web.Link, error) {
	search, ok := fleetview.InAttributes(s)
	if !ok {
		return nil, nil
	}
	found, err := fleetview.FindDevices(v, search.String(), "", 1) // unlike a count, this is never cached
	n := found.Count.Total
	if err != nil || n == 0 {
		return nil, err
	}
	text := words.Count(n, "device") + human.OneOrMany(n, " has", " have") + " this text in an attribute"
	return &web.Link{Name: text, Address: web.DevicesURL(search.String())}, nil
}

// offerAttributes returns the attribute columns that a user can choose: those that devices have, and those that are
// among the chosen column names.
func offerAttributes(v *web.Visit, chosen []string) (choices []web.Choice, err error) {
	names, err := fleetview.AttributeNames(v)
	for _, column := range chosen {
		name, isAttribute := attributes.CutPrefix(column)
		if isAttribute && attributes.IsName(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		c := view.AttributeColumn(name)
		choices = append(choices, web.Choice{Value: c.Name, Name: c.Title, Chosen: slices.Contains(chosen, c.Name)})
	}
	return choices, err
}
