// Package attributes defines the attributes of a device: short named texts that users enter, such as an address or
// a customer number. They are stored in one fragment of the device's managed object:
//
//	"dormouse_Attributes": {"address": "Harbour Road 12", "customer": "004711"}
//
// Code that writes the fragment must pass it through [Validate] or build it with [Encode]. Code that reads the
// fragment uses [Read], which skips invalid entries, because earlier releases stored any value under this name.
// The package also parses the coordinates that users enter for a device's fixed position. It does no I/O.
package attributes

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"dormouse/codec/jsontext"
	"dormouse/codec/platform"
)

const (
	// Fragment is the name of the fragment that holds a device's attributes.
	Fragment = "dormouse_Attributes"
	// Prefix precedes an attribute's name in column headers, search filters and sort orders.
	Prefix = "attr."
)

// Limits on the attributes of one device.
const (
	MaxCount = 16
	MaxName  = 32  // characters
	MaxValue = 128 // bytes of UTF-8
)

// NameRule describes the valid attribute names, for use in error messages.
const NameRule = "1 to 32 lowercase letters from a to z or digits"

// IsName reports whether name is a valid attribute name.
func IsName[T string | []byte](name T) bool {
	for i := range len(name) {
		if c := name[i]; (c < 'a' || c > 'z') && (c < '0' || c > '9') {
			return false
		}
	}
	return len(name) > 0 && len(name) <= MaxName
}

// CutPrefix returns the lowercase text that follows [Prefix], which may be written in any letter case. The result
// found is false if text does not begin with the prefix. The caller must check the name with [IsName].
func CutPrefix(text string) (name string, found bool) {
	return strings.CutPrefix(strings.ToLower(text), Prefix)
}

// Normalize returns the form in which a value is stored, so that values that look the same are also equal. It
// replaces each run of white space and control characters by one space, removes spaces and invisible marks at
// both ends, and converts the text to Unicode normalization form NFC.
func Normalize(value string) string {
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }
	value = strings.Join(strings.FieldsFunc(value, isSeparator), " ")
	isInvisible := func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) }
	return norm.NFC.String(strings.TrimFunc(value, isInvisible))
}

// Encode returns the JSON of the fragment for valid, normalized attributes, sorted by name. If there are no
// attributes, it returns null, which removes the fragment from a managed object.
func Encode(values map[string]string) json.RawMessage {
	if len(values) == 0 {
		return json.RawMessage("null")
	}
	var fields platform.Fragments
	for _, name := range slices.Sorted(maps.Keys(values)) {
		fields = append(fields, platform.Fragment{Name: name, Raw: jsontext.AppendString(nil, values[name])})
	}
	return fields.Append(nil)
}

// Validate checks the JSON that a client wants to store as the fragment, and returns the JSON to store instead. It
// normalizes the values, and drops those that are empty or null. The error is a sentence for the client, without
// a full stop.
func Validate(raw json.RawMessage) (json.RawMessage, error) {
	if string(raw) == "null" {
		return raw, nil
	}
	fields, err := platform.ParseFragments(raw)
	if err != nil {
		return nil, fmt.Errorf(`%s must be a JSON object with up to %d different names, such as {"customer":"004711"}`,
			Fragment, MaxCount)
	}
	values := map[string]string{}
	for _, field := range fields {
		value, err := fields.Text(field.Name)
		value = Normalize(value)
		switch {
		case !IsName(field.Name):
			return nil, fmt.Errorf("%s has the invalid name %.40q: a name must consist of %s",
				Fragment, field.Name, NameRule)
		case err != nil:
			return nil, fmt.Errorf("%s.%s must be a string: put the value in quotes", Fragment, field.Name)
		case len(value) > MaxValue:
			return nil, fmt.Errorf("%s.%s has %d bytes, but the limit is %d", Fragment, field.Name, len(value), MaxValue)
		case value != "":
			values[field.Name] = value
		}
	}
	if len(values) > MaxCount {
		return nil, fmt.Errorf("%s has %d attributes, but the limit is %d", Fragment, len(values), MaxCount)
	}
	return Encode(values), nil
}

// ValidateChange applies [Validate] to the attributes in a change of a managed object, and returns the change to
// carry out. The argument stored is the object's current fragment, or nil. A fragment that equals the stored one is
// not checked, so that a client can always send back an object that it has read.
func ValidateChange(change platform.Fragments, stored json.RawMessage) (platform.Fragments, error) {
	i := slices.IndexFunc(change, func(f platform.Fragment) bool { return f.Name == Fragment })
	if i < 0 || string(change[i].Raw) == string(stored) {
		return change, nil
	}
	valid, err := Validate(change[i].Raw)
	if err != nil {
		return nil, err
	}
	change = slices.Clone(change)
	change[i].Raw = valid
	return change, nil
}
