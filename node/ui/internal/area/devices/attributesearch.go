package devices

import (
	"slices"

	filter "dormouse/codec/words"
	"dormouse/internal/attributes"
	"dormouse/node/internal/front/devicelist"
	"dormouse/node/ui/internal/kit/devicesearch"
	"dormouse/node/ui/internal/kit/forms"
	"dormouse/node/ui/internal/kit/pageurl"
	"dormouse/node/ui/internal/kit/prose"
	"dormouse/node/ui/internal/kit/web"
	"dormouse/node/ui/words"
)

// countInAttributes returns a link to the list of the devices that have the search's plain text in their
// attributes, with their number in the link's name. It returns nil if there are no such devices.
func countInAttributes(v *web.Visit, s filter.Search) (*web.Link, error) {
	search, ok := devicesearch.InAttributes(s)
	if !ok {
		return nil, nil
	}
	found, err := devicesearch.Find(v, search.String(), "", 1) // unlike a count, this is never cached
	n := found.Count.Total
	if err != nil || n == 0 {
		return nil, err
	}
	text := words.Count(n, "device") + prose.OneOrMany(n, " has", " have") + " this text in an attribute"
	return &web.Link{Name: text, Address: pageurl.Devices(search.String())}, nil
}

// offerAttributes returns the attribute columns that a user can choose: those that devices have, and those that are
// among the chosen column names.
func offerAttributes(v *web.Visit, chosen []string) (choices []forms.Choice, err error) {
	names, err := devicesearch.AttributeNames(v)
	for _, column := range chosen {
		name, isAttribute := attributes.CutPrefix(column)
		if isAttribute && attributes.IsName(name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		c := devicelist.AttributeColumn(name)
		choices = append(choices, forms.Choice{Value: c.Name, Name: c.Title, Chosen: slices.Contains(chosen, c.Name)})
	}
	return choices, err
}
