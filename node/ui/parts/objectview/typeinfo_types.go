package objectview

import (
	"strconv"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// DeviceType is a devicetype.ProtocolJSON with the mappings of its resources decoded.
type DeviceType struct {
	devicetype.StoredJSON
	Resources []TypeResource `json:"resources"`
}

// TypeResource is a resource of a device type, with its decoded mapping if it has one.
type TypeResource struct {
	devicetype.ResourceJSON
	Mapping *api.ResourceMapping `json:"mapping,omitempty"`
}

// Path returns the API path of a resource of the type, or of the type itself for a negative ID.
func (t *DeviceType) Path(resource int) string {
	path := api.ProtocolsPath + "/" + strconv.Itoa(int(t.Object))
	if resource >= 0 {
		path += "/resources/" + strconv.Itoa(resource)
	}
	return path
}

// BuiltInMappings describes what the server does with the values of some objects without any
// mapping.
var BuiltInMappings = map[int]string{
	3: "The manufacturer, model, serial number and firmware version are automatically stored with the device.",
	4: "The signal strength is automatically stored as a measurement, and the radio cell is stored with the device.",
	5: "The firmware name and version are automatically stored with the device.",
	6: "The position is automatically stored with the device, and each new position creates an event.",
}

// TypeRow is a row in the list of device types. It shows the newest version of an object.
type TypeRow struct {
	Older                  []web.Link // links to older versions
	Name, Address, Version string
	Object                 int
	Used                   string // how many resources have a mapping
	Idle                   bool   // no resource has a mapping
	Origin                 string
	Changed                words.Moment
}

// TypeRows builds one row for all versions of an object that have the same origin and name. It
// skips a built-in definition that an uploaded one hides.
func TypeRows(list []devicetype.SummaryJSON, c words.Clock) (rows []TypeRow) {
	seen := map[string]bool{}
	for _, t := range list {
		address := web.DeviceTypeURL(int(t.Object), t.Version)
		if seen[address] {
			continue
		}
		seen[address] = true
		var older []web.Link
		if n := len(rows); n > 0 && rows[n-1].Object == int(t.Object) && rows[n-1].Origin == originLabel(t.Origin) &&
			rows[n-1].Name == t.Name {
			last := rows[n-1]
			older = append(last.Older, web.Link{Name: last.Version, Address: last.Address})
			rows = rows[:n-1]
		}
		used := words.Number(int64(t.MappedCount)) + " of " + words.Number(int64(t.ResourceCount))
		if t.MappedCount == 0 && BuiltInMappings[int(t.Object)] != "" {
			used = "automatic"
		}
		rows = append(rows, TypeRow{
			Older: older, Used: used,
			Name: t.Name, Address: address, Version: t.Version, Object: int(t.Object), Origin: originLabel(t.Origin),
			Idle:    t.MappedCount == 0,
			Changed: c.Moment(t.Updated.Time),
		})
	}
	return rows
}

// originLabel returns the label for the origin of a definition.
func originLabel(origin string) string {
	switch origin {
	case "OWN":
		return "This tenant"
	case "MANAGEMENT":
		return "Management"
	}
	return "Built in"
}
