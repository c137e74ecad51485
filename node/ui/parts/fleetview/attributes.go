package fleetview

import (
	"maps"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/ui/web"
	"dormouse/node/view"
)

// attributeSample is the number of devices from which AttributeNames collects the names.
const attributeSample = 100

// FindWithAttributes is like FindDevicesWith, but also requests the attributes of the devices.
func FindWithAttributes(
	v *web.Visit, columns view.Columns, typed, after string, size int,
) (f api.Found, err error) {
	query := columns.Query(typed, after, size)
	query.Set("withAttributes", "true")
	err = v.Get(platform.DevicesPath, query, &f)
	return f, err
}

// AttributeNames returns the sorted names of the attributes that a sample of the devices has. The sample consists
// of the first devices by ID, which is unbiased because IDs are hashes.
func AttributeNames(v *web.Visit) ([]string, error) {
	found, err := FindWithAttributes(v, nil, "attr:* sort:id", "", attributeSample)
	all := map[string]string{}
	for i := range found.Devices {
		maps.Copy(all, found.Devices[i].Attributes)
	}
	return slices.Sorted(maps.Keys(all)), err
}

// InAttributes returns the search that looks for the plain text of s in the devices' attributes instead of their
// names. The result ok is false if s has no plain text or has an invalid term.
func InAttributes(s search.Search) (_ search.Search, ok bool) {
	converted, changed := s.InAttributes()
	fits := len(converted.String()) <= search.MaxLength
	return converted, changed && fits && len(s.Unknown) == 0
}

// SearchesAllAttributes reports whether the search has a term attr:TEXT.
func SearchesAllAttributes(s search.Search) bool {
	return slices.ContainsFunc(s.Words, func(w search.Word) bool { return w.Key == search.Attribute && w.Attribute == "" })
}

// MatchedAttributes returns the values of the device's attributes in which a term attr:TEXT of the search has found
// its text, sorted by the attributes' names.
func MatchedAttributes(s search.Search, d *api.FoundDevice) (values []string) {
	for _, name := range slices.Sorted(maps.Keys(d.Attributes)) {
		occurs := func(v search.Value) bool { return v.OccursIn(d.Attributes[name]) }
		matches := func(w search.Word) bool {
			return w.Key == search.Attribute && w.Attribute == "" && !w.Not && slices.ContainsFunc(w.Values, occurs)
		}
		if slices.ContainsFunc(s.Words, matches) {
			values = append(values, d.Attributes[name])
		}
	}
	return values
}
