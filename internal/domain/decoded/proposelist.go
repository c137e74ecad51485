package decoded

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/reading"
)

// timeMembers and labelMembers list the field names that scripts commonly use for the time of an array
// item, and for the name of what the item measures. The names are in lower case and in order of
// preference.
var (
	timeMembers  = []string{"timestamp", "time", "ts", "measuretime", "datetime", "date"}
	labelMembers = []string{"field", "variable", "name", "type", "measurementid", "key", "channel"}
)

// maxUnnamedAge limits the age of a Unix time in a field whose name does not say that it is a time. Without the limit,
// a large meter reading would pass for a time.
const maxUnnamedAge = 366 * 24 * time.Hour

// proposeList returns an entry for output.lists that fits the items of the given JSON arrays. The result ok is false if
// the items hold readings, but no field can be identified as their time. Items that only contain further arrays need no time.
func proposeList(arrays [][]byte, arrival time.Time) (entry []byte, ok bool) {
	items := sampleItems(arrays)
	timeField := findTime(items, arrival)
	label := findLabel(items)
	hasReadings := slices.ContainsFunc(items, func(item platform.Fragments) bool { return hasOwnReading(item.Without(label)) })
	return textMembers("time", timeField, "name", label), timeField != "" || !hasReadings
}

// sampleItems returns the fields of the first items of each array. The fields of a tuple are named by their position,
// and a scalar has the one field "value". An array that holds only objects or arrays is no tuple, but a further list.
func sampleItems(arrays [][]byte) (items []platform.Fragments) {
	for _, array := range arrays {
		var list []json.RawMessage
		_ = json.Unmarshal(array, &list) // cannot fail, because the value is a JSON array
		for _, raw := range list[:min(len(list), maxSamples)] {
			items = append(items, fieldsOfItem(raw))
		}
	}
	return items
}

func fieldsOfItem(raw json.RawMessage) (fields platform.Fragments) {
	if raw[0] == '{' {
		fields, _ = platform.ParseFragments(raw) // an object that cannot be parsed has no fields to propose
		return fields
	}
	var elements []json.RawMessage
	isArray := json.Unmarshal(raw, &elements) == nil
	isScalar := func(element json.RawMessage) bool { return element[0] != '{' && element[0] != '[' }
	if !isArray || !slices.ContainsFunc(elements, isScalar) {
		return platform.Fragments{{Name: "value", Raw: raw}}
	}
	for i, element := range elements[:min(len(elements), maxSamples)] {
		fields = append(fields, platform.Fragment{Name: strconv.Itoa(i), Raw: element})
	}
	return fields
}

// hasOwnReading reports whether the fields of an item hold a reading outside of arrays.
func hasOwnReading(item platform.Fragments) bool {
	return slices.ContainsFunc(item, func(f platform.Fragment) bool {
		if f.Raw[0] == '{' {
			return hasOwnReading(fieldsOfItem(f.Raw))
		}
		return f.Raw[0] != '[' && holdsReading(f.Raw)
	})
}

// findTime returns the name of the field that holds a plausible time in every item. A field with a usual name is
// preferred. Otherwise there must be exactly one such field, or the result is "".
func findTime(items []platform.Fragments, arrival time.Time) string {
	if len(items) == 0 {
		return ""
	}
	isAlwaysTime := func(name string, oldestNumber time.Time) bool {
		return !slices.ContainsFunc(items, func(item platform.Fragments) bool {
			return !isPlausibleTime(item.Get(name), oldestNumber, arrival)
		})
	}
	for _, usual := range timeMembers {
		for _, f := range items[0] {
			if strings.EqualFold(f.Name, usual) && isAlwaysTime(f.Name, time.Time{}) {
				return f.Name
			}
		}
	}
	var found []string
	for _, f := range items[0] {
		if isAlwaysTime(f.Name, arrival.Add(-maxUnnamedAge)) {
			found = append(found, f.Name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

func isPlausibleTime(raw []byte, oldestNumber, arrival time.Time) bool {
	if len(raw) == 0 {
		return false
	}
	v := parseValue(&leaf{raw: raw})
	at, isTime := v.asTime()
	if !isTime || v.isNumber && at.Before(oldestNumber) {
		return false
	}
	return reading.Trusted(at, arrival)
}

// findLabel returns the field that names what an item measures, as the item spells it, or "" if there is none.
func findLabel(items []platform.Fragments) string {
	for _, usual := range labelMembers {
		for _, item := range items {
			for _, f := range item {
				v := parseValue(&leaf{raw: f.Raw})
				if strings.EqualFold(f.Name, usual) && (v.isNumber || v.Text() != "") {
					return f.Name
				}
			}
		}
	}
	return ""
}
