package profile

import (
	"encoding/json"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// Values holds the value of a single-instance resource, or the values of all instances of a
// multiple-instance resource in order of their IDs.
type Values []Setting

// Resources groups settings by resource and returns the groups sorted by path.
func Resources(settings []Setting) (list []Values) {
	for _, v := range slices.SortedFunc(slices.Values(settings), func(a, b Setting) int { return a.Path.Compare(b.Path) }) {
		if n := len(list); n == 0 || list[n-1].Path() != v.Path.Prefix(3) {
			list = append(list, nil)
		}
		list[len(list)-1] = append(list[len(list)-1], v)
	}
	return list
}

// Path returns the path of the resource that the values belong to. v must not be empty.
func (v Values) Path() lwm2m.Path { return v[0].Path.Prefix(3) }

// Equal reports whether v and other hold the same values. Like Devices, it ignores differences caused
// by payload formats, such as 5 and 5.0.
func (v Values) Equal(other Values) bool {
	return slices.EqualFunc(v, other, func(a, b Setting) bool { return sameValue(platform.LastValue(a), platform.LastValue(b)) })
}

// JSON returns the values in the JSON form of Property.Value, or nil if v is empty.
func (v Values) JSON() json.RawMessage {
	text, _ := v.resource().shown()
	return text
}

// Command returns the command text that writes the values to a device and reads them back, or "" if
// they cannot be written unchanged. defined tells whether the resource has a definition.
func (v Values) Command(defined bool) string { return v.resource().command(v.Path(), defined) }

func (v Values) resource() (r resource) {
	for _, s := range v {
		r = append(r, platform.LastValue(s))
	}
	return r
}
