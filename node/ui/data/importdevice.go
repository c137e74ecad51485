package data

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// explainUnknownDevice returns the cause for a name that the import could not find, if that name is the serial number, an
// attribute or the display name of a device. Otherwise, it returns "".
func explainUnknownDevice(v *web.Visit, name string) string {
	limited, cancel := web.WithTimeout(v, web.SidebarTimeout)
	defer cancel()
	for _, key := range []string{"serial", "attr", "name"} {
		found, _ := fleetview.FindWithAttributes(limited, nil, key+":"+search.Quote(name), "", maxDeviceLookups) // the import's own cause then stays
		for _, d := range found.Devices {
			property := propertyWith(&d, name)
			if property != "" {
				return fmt.Sprintf("“%s” is %s of the device with the endpoint name “%s”, but the import finds a device only by its endpoint "+
					"name, its ID or an external ID: choose a column that has one of these, or add such a column to the file", name, property, d.Endpoint)
			}
		}
	}
	return ""
}

// propertyWith names the property of a device that has a value. It returns "" if none has it, or if it is the endpoint name.
func propertyWith(d *api.FoundDevice, value string) string {
	switch {
	case strings.EqualFold(d.Endpoint, value):
		return ""
	case strings.EqualFold(d.Serial, value):
		return "the serial number"
	case strings.EqualFold(d.Name, value):
		return "the display name"
	}
	for _, name := range slices.Sorted(maps.Keys(d.Attributes)) {
		if strings.EqualFold(d.Attributes[name], value) {
			return "the attribute “" + name + "”"
		}
	}
	return ""
}
