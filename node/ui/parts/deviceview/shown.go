package deviceview

import (
	"net/http"
	"net/url"
	"strconv"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// shownField is the form field with the digest of the devices that the page has shown.
const shownField = "shown-devices"

// Filtered is the selection of a form that shows its devices before its request exists, and therefore cannot have the token
// of a plan. The filter is empty if the devices are named one by one.
type Filtered struct {
	Filter         string
	IncludeUnknown bool
}

// FilteredByURL returns the devices that [Selection.Read] selects with a filter.
func FilteredByURL(v *web.Visit) Filtered {
	if v.URL.Query().Has("device") {
		return Filtered{}
	}
	filter, _ := ParseFilter(v) // Selection.Read reports the error
	return Filtered{filter, fleetview.IncludesUnknown(v)}
}

func (f Filtered) digest(v *web.Visit) (string, error) {
	if f.Filter == "" {
		return "", nil
	}
	query := url.Values{"q": {f.Filter}, "pageSize": {"1"}, "strict": {"true"}, "withDigest": {"true"}}
	query.Set(fleetview.IncludeUnknown, strconv.FormatBool(f.IncludeUnknown))
	var found api.Found
	err := v.Get(platform.DevicesPath, query, &found)
	return found.Digest, err
}

// Input returns the hidden field that binds a form to the devices that are selected now. Call it before you read
// what the page shows, so that it covers no device that is selected in between.
func (f Filtered) Input(v *web.Visit) web.Input {
	var digest string
	if web.StreamOf(v.Request) == nil { // a live update does not replace the form
		digest, _ = f.digest(v) // an empty digest does not pass Check
	}
	return web.HiddenInput(shownField, digest)
}

// Check returns an error unless the posted form has shown exactly the devices that are selected now. The page then shows them.
func (f Filtered) Check(v *web.Visit) error {
	if web.WantsCommand(v) {
		return nil
	}
	now, err := f.digest(v)
	if err != nil || now == v.FormText(shownField) {
		return err
	}
	return web.NewError(http.StatusConflict, "Nothing was changed. "+api.ChangedSelection+" Otherwise check the selection, and confirm again.")
}
