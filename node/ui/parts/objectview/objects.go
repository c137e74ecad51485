package objectview

import (
	"cmp"
	"net/url"
	"regexp"
	"strconv"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/ui/web"
)

// NumberRange matches the range of a numeric resource, such as "0..100" or "1-255", and captures both
// limits.
var NumberRange = regexp.MustCompile(`^(-?\d+(?:\.\d+)?)(?:\.\.|-)(-?\d+(?:\.\d+)?)$`)

// DescribeDataType returns a hint on a resource's type, range and unit, such as "Integer, 1 to
// 1000."
func DescribeDataType(r *devicetype.ResourceJSON) string {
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

// LoadObjects reads the list of a device's objects. The resource definitions are included only for the given
// object.
func LoadObjects(v *web.Visit, device string, object int) (found api.DeviceObjectsJSON, err error) {
	err = v.Get(platform.DeviceAddress(device, "objects"), url.Values{"objectId": {strconv.Itoa(object)}}, &found)
	return found, err
}

// ObjectName returns the name of an object, or a text with its ID if the object has no name.
func ObjectName(o *devicetype.ListedJSON) string {
	return cmp.Or(o.Name, "Object "+strconv.Itoa(int(o.Object)))
}

// LoadValuesBelow reads the last values of a device at and below a path.
func LoadValuesBelow(v *web.Visit, device string, at lwm2m.Path) ([]platform.LastValueJSON, error) {
	var found platform.Page[platform.LastValueJSON]
	err := v.Get(platform.ValuesPath(device), url.Values{"path": {at.String()}}, &found)
	return found.Items, err
}
