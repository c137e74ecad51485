package provision

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
)

// attributesField is the JSON field that holds the attributes of a new device.
const attributesField = "attributes"

// IsDetailField reports whether [ParseDetails] reads the JSON field with the given name.
func IsDetailField(name string) bool {
	return name == attributesField || name == latitudeColumn || name == longitudeColumn
}

// ParseDetails reads the fields attributes, latitude and longitude of the JSON object that describes a new device. A
// coordinate may be a number or a string. Malformed JSON has no details; [Parse] reports it.
func ParseDetails(body []byte) (d Details, faults Faults) {
	fields, _ := platform.ParseFragments(body)
	if raw := fields.Get(attributesField); raw != nil && !isAbsent(raw) {
		d.Attributes, faults = parseAttributes(raw)
	}
	text := func(name string) (s string) {
		if raw := fields.Get(name); json.Unmarshal(raw, &s) != nil {
			return string(raw)
		}
		return strings.TrimSpace(s)
	}
	for _, f := range d.setPosition(text(latitudeColumn), text(longitudeColumn)) {
		faults = append(faults, Fault{Name: f.Column, Reason: f.Reason})
	}
	return d, faults
}

// ChangeDetails returns the fragments that apply the fields attributes, latitude and longitude of a JSON object to a
// managed object with the stored fragments. Attributes that the JSON object does not name keep their values. Null or an
// empty string removes one attribute, all attributes, or the position.
func ChangeDetails(stored platform.Fragments, body []byte) (change platform.Fragments, faults Faults) {
	wanted, faults := ParseDetails(body)
	fields, _ := platform.ParseFragments(body)
	if raw := fields.Get(attributesField); raw != nil {
		merged := map[string]string{}
		if !isAbsent(raw) {
			maps.Copy(merged, attributes.Read(stored.Get(attributes.Fragment)).Map())
		}
		named, _ := platform.ParseFragments(raw) // ParseDetails has reported a malformed value
		for _, f := range named {
			delete(merged, f.Name)
		}
		maps.Copy(merged, wanted.Attributes)
		if len(merged) > attributes.MaxCount {
			faults = append(faults, Fault{Name: attributesField, Reason: tooManyAttributes(len(merged)).Reason})
		}
		change = append(change, platform.Fragment{Name: attributes.Fragment, Raw: attributes.Encode(merged)})
	}
	if fields.Get(latitudeColumn) != nil || fields.Get(longitudeColumn) != nil {
		position := json.RawMessage("null")
		if wanted.HasPosition() {
			position = attributes.EncodePosition(wanted.Latitude, wanted.Longitude)
		}
		change = append(change, platform.Fragment{Name: attributes.PositionFragment, Raw: position})
	}
	return change, faults
}

// parseAttributes returns the normalized, nonempty attributes in a JSON object.
func parseAttributes(raw json.RawMessage) (values map[string]string, faults Faults) {
	reject := func(name, format string, args ...any) {
		faults = append(faults, Fault{Name: name, Reason: fmt.Sprintf(format, args...)})
	}
	fields, err := platform.ParseFragments(raw)
	if err != nil || len(fields) > attributes.MaxCount {
		reject(attributesField, "must be a JSON object with up to %d different names", attributes.MaxCount)
		return nil, faults
	}
	values = map[string]string{}
	for _, f := range fields {
		value, err := fields.Text(f.Name)
		value = attributes.Normalize(value)
		switch {
		case !attributes.IsName(f.Name):
			reject(attributesField, "has the invalid name %.40q: a name must consist of %s", f.Name, attributes.NameRule)
		case err != nil:
			reject(attributesField+"."+f.Name, "must be a string: put the value in quotes")
		case len(value) > attributes.MaxValue:
			reject(attributesField+"."+f.Name, "has %d bytes, but the limit is %d", len(value), attributes.MaxValue)
		case value != "":
			values[f.Name] = value
		}
	}
	return values, faults
}
