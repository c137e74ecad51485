package compare

import (
	"encoding/json"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// Values are the value of a single resource, or the values of its instances in their order.
type Values []Setting

// Resources groups settings by their resource, in the order of paths.
func Resources(settings []Setting) (list []Values) {
	for _, v := range slices.SortedFunc(slices.Values(settings), func(a, b Setting) int { return a.Path.Compare(b.Path) }) {
		if n := len(list); n == 0 || list[n-1].Path() != v.Path.Prefix(3) {
			list = append(list, nil)
		}
		list[len(list)-1] = append(list[len(list)-1], v)
	}
	return list
}

// Path is that of the resource. There must be a value.
func (v Values) Path() lwm2m.Path { return v[0].Path.Prefix(3) }

// Equal compares as Devices does.
func (v Values) Equal(other Values) bool {
	return slices.EqualFunc(v, other, func(a, b Setting) bool { return sameValue(platform.LastValue(a), platform.LastValue(b)) })
}

// JSON is the form of Property.Value, nil for no values.
func (v Values) JSON() json.RawMessage {
	text, _ := v.resource().shown()
	return text
}

// Command is Property.Command for these values. defined says that the resource has a definition.
func (v Values) Command(defined bool) string { return v.resource().command(v.Path(), defined) }

func (v Values) resource() (r resource) {
	for _, s := range v {
		r = append(r, platform.LastValue(s))
	}
	return r
}
