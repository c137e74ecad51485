package objectview

import (
	"strconv"
	"time"

	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// DeviceType is a device protocol as the API returns it.
type DeviceType struct {
	ListedType
	MultipleInstances bool
	CreationTime      time.Time
	Resources         []TypeResource
}

// TypeResource is a resource of a device type, with its mapping if it has one.
type TypeResource struct {
	ID                                         int
	Name, Operations, Type, Units              string
	Description, MappingOrigin, MappingVersion string
	MultipleInstances                          bool
	Mapping                                    *api.ResourceMapping
}

// Path returns the API path of a resource of the type, or of the type itself for a negative ID.
func (t *DeviceType) Path(resource int) string {
	path := api.ProtocolsPath + "/" + strconv.Itoa(t.ObjectID)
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

// ListedType is a device protocol as the API lists it.
type ListedType struct {
	ObjectID                   int
	Version, Name, Origin      string
	ResourceCount, MappedCount int
	LastUpdated                time.Time
}

// TypeRows builds one row for all versions of an object that have the same origin and name. It
// skips a built-in definition that an uploaded one hides.
func TypeRows(list []ListedType, c words.Clock) (rows []TypeRow) {
	seen := map[string]bool{}
	for _, t := range list {
		address := web.DeviceTypeURL(t.ObjectID, t.Version)
		if seen[address] {
			continue
		}
		seen[address] = true
		var older []web.Link
		if n := len(rows); n > 0 && rows[n-1].Object == t.ObjectID && rows[n-1].Origin == originLabel(t.Origin) &&
			rows[n-1].Name == t.Name {
			last := rows[n-1]
			older = append(last.Older, web.Link{Name: last.Version, Address: last.Address})
			rows = rows[:n-1]
		}
		used := words.Number(int64(t.MappedCount)) + " of " + words.Number(int64(t.ResourceCount))
		if t.MappedCount == 0 && BuiltInMappings[t.ObjectID] != "" {
			used = "automatic"
		}
		rows = append(rows, TypeRow{
			Older: older, Used: used,
			Name: t.Name, Address: address, Version: t.Version, Object: t.ObjectID, Origin: originLabel(t.Origin),
			Idle:    t.MappedCount == 0,
			Changed: c.Moment(t.LastUpdated),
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
