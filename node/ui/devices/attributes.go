package devices

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// attributesPage shows a device's attributes and position, with forms that change them.
type attributesPage struct {
	Top        *deviceview.Header
	Attributes *web.ChangeForm // nil if the user cannot change them
	Position   *web.ChangeForm // nil if the user cannot change it
	IsReported bool            // the device has object 6, so it may replace the position
}

// attributeActions holds the actions of the two forms.
var attributeActions = map[string]web.FormAction{
	"attributes": web.ChangeAction(changeAttributes), "position": web.ChangeAction(changePosition),
}

func showAttributes(v *web.Visit, top *deviceview.Header) (web.View, error) {
	p := attributesPage{Top: top, IsReported: top.Device.HasObject("6")}
	if v.CanInScope(access.InventoryWrite) {
		p.Position = web.NewEditForm(v, "position", "Save the position", "main", positionInputs(top.Device)...)
		usual, err := fleetview.AttributeNames(v)
		if err != nil {
			return web.View{}, err
		}
		p.Attributes = newAttributesForm(v, top.Device.Attributes().Map(), usual)
	}
	return web.View{Template: "attributes", Title: "Attributes, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// newAttributesForm returns a form with one field for each of the device's attributes, and with two fields that add
// another attribute. As far as the limit allows, it also has empty fields for the names in usual, which other
// devices have.
func newAttributesForm(v *web.Visit, values map[string]string, usual []string) *web.ChangeForm {
	names := slices.Collect(maps.Keys(values))
	for _, name := range usual {
		if values[name] == "" && len(names) < attributes.MaxCount {
			names = append(names, name)
		}
	}
	for field := range v.PostForm { // a form that is shown again keeps an edit of an attribute that has been removed since
		if name, isAttribute := strings.CutPrefix(field, attributeField); isAttribute && attributes.IsName(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	var inputs []web.Input
	for _, name := range names {
		inputs = append(inputs, attributeInput(name, values[name]))
	}
	inputs = append(inputs,
		web.Input{Name: "newName", Label: "Name of a new attribute", Hint: "Letters and digits, such as address."},
		web.Input{Name: "newValue", Label: "Value of the new attribute"})
	return web.NewEditForm(v, "attributes", "Save the attributes", "main", inputs...)
}

// attributeField precedes an attribute's name in the name of its form field.
const attributeField = "attr-"

func attributeInput(name, value string) web.Input {
	return web.Input{Name: attributeField + name, Label: view.AttributeTitle(name), Value: value}
}

// changeAttributes applies the edited fields to the device's current attributes, so that an attribute that was added
// or changed after the form was loaded stays.
func changeAttributes(v *web.Visit) (c web.APIChange, err error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return c, err
	}
	values := map[string]string{}
	maps.Copy(values, d.Attributes().Map())
	for field := range v.PostForm {
		name, isAttribute := strings.CutPrefix(field, attributeField)
		if !isAttribute || !attributes.IsName(name) || !web.IsEdited(v, field) {
			continue
		}
		values[name] = attributes.Normalize(v.PostForm.Get(field))
	}
	typed := v.FormText("newName")
	value := attributes.Normalize(v.FormText("newValue"))
	if typed != "" || value != "" {
		name := strings.TrimPrefix(nameSeparators.Replace(strings.ToLower(typed)), attributes.Prefix)
		switch {
		case !attributes.IsName(name):
			return c, web.InvalidField("newName", "The name of the new attribute must consist of %s.", attributes.NameRule)
		case value == "":
			return c, web.InvalidField("newValue", "Enter a value for the new attribute %s.", name)
		case values[name] != "" && values[name] != value:
			return c, web.InvalidField("newName", "The device already has the attribute %s. Change it in its own field.", name)
		}
		values[name] = value
	}
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if length := len(values[name]); length > attributes.MaxValue {
			return c, web.AtField(view.AttributeTitle(name), web.InvalidInput("%s has %d bytes, but the limit is %d.",
				view.AttributeTitle(name), length, attributes.MaxValue))
		}
	}
	if len(values) > attributes.MaxCount {
		return c, web.InvalidInput("A device can have at most %d attributes. Remove one first.", attributes.MaxCount)
	}
	return changeFragment(d.ID, attributes.Fragment, attributes.Encode(values)), nil
}

// nameSeparators removes the characters that the import also ignores in the name of a column.
var nameSeparators = strings.NewReplacer(" ", "", "_", "", "-", "")

// positionInputs returns the fields for the device's position. They are plain text fields, because the numeric
// keyboard of a phone may lack the minus sign.
func positionInputs(d *deviceview.Device) []web.Input {
	latitude := web.Input{Name: "latitude", Label: "Latitude", Together: "position", Hint: "Degrees north, such as 53.5438. South is negative."}
	longitude := web.Input{Name: "longitude", Label: "Longitude", Together: "position", Hint: "Degrees east, such as 9.9661. West is negative."}
	if d.Position.Known() {
		lat, lng := d.Position.Point.Degrees()
		latitude.Value = attributes.FormatDegrees(lat)
		longitude.Value = attributes.FormatDegrees(lng)
	}
	return []web.Input{latitude, longitude}
}

// changePosition sets the device's position, or removes it if both fields are empty. If the user has edited
// neither field, it changes nothing.
func changePosition(v *web.Visit) (c web.APIChange, err error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return c, err
	}
	if !web.IsEdited(v, "latitude") && !web.IsEdited(v, "longitude") {
		return web.APIChange{Method: http.MethodPut, Path: platform.ObjectsPath + "/" + d.ID, Body: platform.ObjectChangeJSON{}}, nil
	}
	if v.FormText("latitude") == "" && v.FormText("longitude") == "" {
		return changeFragment(d.ID, attributes.PositionFragment, nil), nil
	}
	latitude, err := attributes.ParseDegrees(v.FormText("latitude"), attributes.MaxLatitude)
	if err != nil {
		return c, web.InvalidField("latitude", "The latitude %s.", err)
	}
	longitude, err := attributes.ParseDegrees(v.FormText("longitude"), attributes.MaxLongitude)
	switch {
	case err != nil:
		return c, web.InvalidField("longitude", "The longitude %s.", err)
	case latitude == 0 && longitude == 0:
		return c, web.InvalidInput("The position 0, 0 means that a device has no position. " +
			"To remove the position, leave both fields empty.")
	}
	return changeFragment(d.ID, attributes.PositionFragment, attributes.EncodePosition(latitude, longitude)), nil
}

// changeFragment returns the API request that replaces one fragment of a device's managed object.
func changeFragment(device, name string, value any) web.APIChange {
	change := platform.ObjectChangeJSON{Members: platform.Members{name: platform.Encode(value)}}
	return web.APIChange{Method: http.MethodPut, Path: platform.ObjectsPath + "/" + device, Body: change}
}
