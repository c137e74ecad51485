package forms

import (
	"net/url"
	"strings"

	"dormouse/node/ui/internal/kit/web"
)

// shownField names the hidden field that holds the values with which a form was first shown.
const shownField = "shown"

// TrackEdits adds a hidden field to the inputs of a form, with which [IsEdited] can tell what the user has changed. The
// form's action can then leave the other fields alone, so that it does not undo changes that somebody else has made
// since the form was shown.
func TrackEdits(inputs []Input) []Input {
	shown := url.Values{}
	for _, in := range inputs {
		shown.Set(in.Name, in.Value)
	}
	return append(inputs, HiddenInput(shownField, shown.Encode()))
}

// IsEdited reports whether a posted field differs from the value with which it was shown. It is true if that value is
// not known.
func IsEdited(v *web.Visit, name string) bool {
	shown, _ := url.ParseQuery(v.PostForm.Get(shownField)) // keeps the values that are valid
	return !shown.Has(name) || strings.TrimSpace(shown.Get(name)) != strings.TrimSpace(v.PostForm.Get(name))
}

// CheckUnchanged returns an error for the user if the stored value of a field is no longer the one with which the form
// was shown. It serves for values that cannot be merged with the user's edit.
func CheckUnchanged(v *web.Visit, current Input) error {
	shown, _ := url.ParseQuery(v.PostForm.Get(shownField)) // keeps the values that are valid
	if !shown.Has(current.Name) || shown.Get(current.Name) == current.Value || v.FormText(current.Name) == current.Value {
		return nil
	}
	return web.InvalidInput("The field “%s” has been changed to “%s” since you opened this page. "+
		"Open the page again, and repeat your change.", current.Label, current.Value)
}
