package protocol

import (
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// attributeNames are the notification attributes of OMA Core 5.1.2. A mapping takes no
// others: a typing error would go to a whole fleet.
var attributeNames = []string{"pmin", "pmax", "gt", "lt", "st", "epmin", "epmax", "edge", "con", "hqmax"}

// attributes reads "pmin=10&pmax=60". Blanks may stand for the ampersand, or beside it.
func (b *body) attributes() []query.Attribute {
	parts := strings.Fields(strings.ReplaceAll(b.text("attributes", false), "&", " "))
	if len(parts) == 0 {
		return nil
	}
	list, err := query.ParseAttributes(parts)
	if err == nil {
		err = query.CheckAttributes(lwm2m.NewPath(0, 0, 0), list)
	}
	if err != nil {
		b.fault("attributes", "%s", strings.TrimPrefix(err.Error(), query.ErrMalformed.Error()+": "))
		return nil
	}
	for _, a := range list {
		switch {
		case !slices.Contains(attributeNames, a.Name):
			b.fault("attributes", "%q is none of %s", a.Name, strings.Join(attributeNames, ", "))
		case a.Remove:
			b.fault("attributes", "%s has no value", a.Name)
		}
	}
	return list
}
