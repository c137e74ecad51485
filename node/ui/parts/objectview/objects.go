package objectview

import (
	"cmp"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// NumberRange matches the range of a numeric resource, such as "0..100" or "1-255", and captures both
// limits.
var NumberRange = regexp.MustCompile(`^(-?\d+(?:\.\d+)?)(?:\.\.|-)(-?\d+(?:\.\d+)?)$`)

// DescribeDataType returns a hint on a resource's type, range and unit, such as "Integer, 1 to
// 1000."
func DescribeDataType(r *ResourceDefinition) string {
	text := map[string]string{
		"": "The data type is unknown, so the text is sent as typed", "Time": "Date and time, in your time zone",
		"Opaque": "Bytes, two hex digits each",
		"Objlnk": "Object ID and instance ID, such as 3:0", "Boolean": "Yes or no", "String": "Text",
	}[r.Type]
	text = cmp.Or(text, r.Type)
	if m := NumberRange.FindStringSubmatch(r.Range); m != nil {
		text += ", " + m[1] + " to " + m[2]
	} else if r.Range != "" {
		text += ", " + r.Range
	}
	if r.Units != "" {
		text += ", in " + FormatUnit(r.Units)
	}
	return text + "."
}

// DeviceObjects is the API's list of a device's objects.
type DeviceObjects struct {
	Objects      []DeviceObject
	Attributes   map[string]string
	AutoObserved []AutoObserved
}

// DeviceObject is an LwM2M object that a device has registered, with its instances and its definition.
type DeviceObject struct {
	ObjectID          int `json:"objectId"`
	Version, Name     string
	Description       string
	Instances         []int
	MultipleInstances bool
	Resources         []ResourceDefinition
}

// ResourceDefinition is a resource as its object's definition describes it.
type ResourceDefinition struct {
	ID                                                int
	Name, Operations, Type, Range, Units, Description string
	MultipleInstances                                 bool
}

// Allows reports whether the resource supports an operation, which is "R", "W" or "E".
func (r *ResourceDefinition) Allows(operation string) bool {
	return strings.Contains(r.Operations, operation)
}

// LoadObjects reads the list of a device's objects. The resource definitions are included only for the given
// object.
func LoadObjects(v *web.Visit, device string, object int) (found DeviceObjects, err error) {
	err = v.Get(platform.DeviceAddress(device, "objects"), url.Values{"objectId": {strconv.Itoa(object)}}, &found)
	return found, err
}

// ObjectName returns the name of an object, or a text with its ID if the object has no name.
func ObjectName(o *DeviceObject) string {
	return cmp.Or(o.Name, "Object "+strconv.Itoa(o.ObjectID))
}

// LoadValuesBelow reads the last values of a device at and below a path.
func LoadValuesBelow(v *web.Visit, device string, at lwm2m.Path) ([]LastValue, error) {
	var found platform.Page[LastValue]
	err := v.Get(platform.ValuesPath(device), url.Values{"path": {at.String()}}, &found)
	return found.Items, err
}
