package fleetview

import "dormouse/node/ui/web"

// IncludeUnknown is the name of the form field or URL parameter that makes an action reach the devices which an exclusion may cover.
const IncludeUnknown = "includeUnknown"

// IncludesUnknown reports whether the request has set IncludeUnknown.
func IncludesUnknown(v *web.Visit) bool {
	return v.URL.Query().Get(IncludeUnknown) == "true" || v.PostForm.Get(IncludeUnknown) != ""
}

// IncludeUnknownField returns the checkbox for IncludeUnknown.
func IncludeUnknownField(isSet bool) web.Input {
	in := web.Input{
		Name: IncludeUnknown, Label: "Include devices with unknown facts", Type: "checkbox",
		Hint: "Otherwise an exclusion such as -hw:M200 also spares the devices that have not reported their model.",
	}
	if isSet {
		in.Value = "true"
	}
	return in
}
