package registration

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/provision"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// The names of the form fields for attributes. The field for the name of a further attribute is named after the API's
// field, so that it shows the errors about names.
const (
	attributeField    = "attr-" // precedes the attribute's name
	furtherNameField  = "attributes"
	furtherValueField = "attributeValue"
)

// detailFields returns the fields for the attributes and the position of a new device. It offers an address, the
// attributes that other devices have, and one further attribute.
func detailFields(v *web.Visit) (fields []formField) {
	add := func(name, label, hint string) {
		fields = append(fields, formField{Name: name, Label: label, Hint: hint, Kind: "text", Value: v.PostFormValue(name)})
	}
	names := slices.Collect(maps.Keys(postedAttributes(v)))
	if v.Method != http.MethodPost {
		names, _ = fleetview.AttributeNames(v) // the form also works without them
	}
	names = slices.Compact(slices.Sorted(slices.Values(append(names, "address"))))
	for _, name := range names[:min(len(names), attributes.MaxCount)] {
		add(attributeField+name, view.AttributeTitle(name), "")
	}
	add(furtherNameField, "Further attribute", "Its name in letters and digits, such as floor.")
	add(furtherValueField, "Value of the further attribute", "")
	add("latitude", "Latitude", "Degrees north, such as 53.5438. South is negative.")
	add("longitude", "Longitude", "Degrees east, such as 9.9661. West is negative.")
	return fields
}

// postedAttributes returns the attributes that have fields of their own, including the empty ones.
func postedAttributes(v *web.Visit) map[string]string {
	values := map[string]string{}
	for field := range v.PostForm {
		if name, is := strings.CutPrefix(field, attributeField); is && attributes.IsName(name) {
			values[name] = v.FormText(field)
		}
	}
	return values
}

// withDetails adds the attributes and the position in the form to the API request for a new device.
func withDetails(v *web.Visit, body platform.Members) platform.Members {
	values := postedAttributes(v)
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	if value := v.FormText(furtherValueField); value != "" {
		typed, _ := attributes.CutPrefix(v.FormText(furtherNameField))
		field, _ := provision.FieldOfColumn(attributes.Prefix + typed) // spells the name as an import does
		values[strings.TrimPrefix(field.Column, attributes.Prefix)] = value
	}
	if len(values) > 0 {
		body["attributes"] = platform.Encode(values)
	}
	for _, name := range []string{"latitude", "longitude"} {
		if value := v.FormText(name); value != "" {
			body[name] = platform.Encode(value)
		}
	}
	return body
}

// HasDetails reports whether the user has entered an attribute or a coordinate.
func (s registerStep) HasDetails() bool {
	return slices.ContainsFunc(s.Details, func(f formField) bool { return f.Value != "" })
}
