package devicepage

import (
	"dormouse/internal/attributes"
	"dormouse/node/internal/front/devicelist"
)

// Attribute is one attribute of a device as pages show it.
type Attribute struct{ Title, Value string }

// Attributes returns the attributes of the device, such as its address.
func (d *Device) Attributes() attributes.Set { return attributes.Read(d.Members[attributes.Fragment]) }

// Attributes returns the attributes of the device for the header and for its tabs.
func (top *Header) Attributes() (list []Attribute) {
	for name, value := range top.Device.Attributes().All() {
		list = append(list, Attribute{devicelist.AttributeTitle(name), value})
	}
	return list
}
