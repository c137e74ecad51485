package decoder

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/reading"
)

// timeMembers and labelMembers list the field names that scripts commonly use for the time of an array
// item, and for the name of what the item measures. The names are in lower case and in order of
// preference.
var (
	timeMembers  = []string{"timestamp", "time", "ts", "measuretime", "datetime", "date"}
	labelMembers = []string{"field", "variable", "name", "type", "measurementid", "key", "channel"}
)

// maxTupleAge limits the age of a Unix time in a tuple, where no name says that the number is a time. Without the limit,
// a large meter reading would pass for a time.
const maxTupleAge = 35 * 24 * time.Hour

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
// preferred. Otherwise exactly one field must evidently be a time, or the result is "".
func findTime(items []platform.Fragments, arrival time.Time) string {
	named := findNamedTime(items, arrival)
	if named != "" || len(items) == 0 {
		return named
	}
	var found []string
	for _, f := range items[0] {
		isEvident := func(v value, at time.Time) bool {
			return !v.isNumber || isPosition(f.Name) && arrival.Sub(at) < maxTupleAge
		}
		if isAlwaysTime(items, f.Name, arrival, isEvident) {
			found = append(found, f.Name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}

// findNamedTime is findTime for the fields with a usual name alone.
func findNamedTime(items []platform.Fragments, arrival time.Time) string {
	if len(items) == 0 {
		return ""
	}
	for _, usual := range timeMembers {
		for _, f := range items[0] {
			if strings.EqualFold(f.Name, usual) && isAlwaysTime(items, f.Name, arrival, func(value, time.Time) bool { return true }) {
				return f.Name
			}
		}
	}
	return ""
}

// isAlwaysTime reports whether the named field of every item holds a plausible time that the callback accepts.
func isAlwaysTime(items []platform.Fragments, name string, arrival time.Time, accepts func(value, time.Time) bool) bool {
	for _, item := range items {
		raw := item.Get(name)
		if len(raw) == 0 {
			return false
		}
		v := parseValue(&leaf{raw: raw})
		at, isTime := v.asTime()
		if !isTime || !reading.Trusted(at, arrival) || !accepts(v, at) {
			return false
		}
	}
	return true
}

// findResultTime returns the field of a script's data that holds the time of the whole result, or "" if there is none.
func findResultTime(returned []byte, arrival time.Time) string {
	top, _ := platform.ParseFragments(returned)         // nil unless the script has returned an object
	data, _ := platform.ParseFragments(top.Get("data")) // likewise
	return findNamedTime([]platform.Fragments{data}, arrival)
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
