package deviceview

import (
	"maps"
	"slices"

	"dormouse/internal/domain/attributes"
	"dormouse/node/view"
)

// Attribute is one attribute of a device as pages show it.
type Attribute struct{ Title, Value string }

// Attributes returns the attributes of the device, such as its address.
func (d *Device) Attributes() attributes.Set { return attributes.Read(d.Members[attributes.Fragment]) }

// Attributes returns the attributes of the device for the header and for its tabs.
func (top *Header) Attributes() (list []Attribute) {
	for name, value := range top.Device.Attributes().All() {
		list = append(list, Attribute{view.AttributeTitle(name), value})
	}
	return list
}

// addressNames are the usual names of the attribute that says where a device is.
var addressNames = []string{"address", "adresse", "street", "strasse", "location"}

// StreetAddress returns the attribute that says where the device is, or "" if it has none.
func (d *Device) StreetAddress() string {
	values := maps.Collect(d.Attributes().All())
	for _, name := range addressNames {
		if values[name] != "" {
			return values[name]
		}
	}
	return ""
}

// MainAttributes returns up to limit attributes of the device for a row of a list, with its address first.
func (d *Device) MainAttributes(limit int) []Attribute {
	var first, others []Attribute
	for name, value := range d.Attributes().All() {
		if a := (Attribute{view.AttributeTitle(name), value}); slices.Contains(addressNames, name) {
			first = append(first, a)
		} else {
			others = append(others, a)
		}
	}
	all := append(first, others...)
	return all[:min(len(all), limit)]
}
