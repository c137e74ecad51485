package devicetype

import (
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// attributeNames lists the notification attributes of OMA Core section 5.1.2. A mapping accepts no
// other attributes, because a typing error would be sent to a whole fleet.
var attributeNames = []string{"pmin", "pmax", "gt", "lt", "st", "epmin", "epmax", "edge", "con", "hqmax"}

// ParseAttributes parses the notification attributes for a resource, such as "pmin=10&pmax=60". Attributes
// may be separated by ampersands, spaces or both. The result faults holds an error message for each problem
// found.
func ParseAttributes(text string) (list []query.Attribute, faults []string) {
	parts := strings.Fields(strings.ReplaceAll(text, "&", " "))
	if len(parts) == 0 {
		return nil, nil
	}
	list, err := query.ParseAttributes(parts)
	if err == nil {
		err = query.CheckAttributes(lwm2m.NewPath(0, 0, 0), list)
	}
	if err != nil {
		return nil, []string{strings.TrimPrefix(err.Error(), query.ErrMalformed.Error()+": ")}
	}
	for _, a := range list {
		switch {
		case !slices.Contains(attributeNames, a.Name):
			faults = append(faults, fmt.Sprintf("%q is not a supported attribute: it must be one of %s", a.Name, strings.Join(attributeNames, ", ")))
		case a.Remove:
			faults = append(faults, fmt.Sprintf("the attribute %s must have a value", a.Name))
		}
	}
	return list, faults
}

func (b *body) attributes() []query.Attribute {
	list, faults := ParseAttributes(b.text("attributes", false))
	for _, fault := range faults {
		b.fault("attributes", "%s", fault)
	}
	return list
}
