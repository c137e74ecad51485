package forms

import (
	"net/url"
	"slices"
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

// CheckConflict returns an error for the user if they have edited one of some fields that belong together, and somebody
// else has changed one of these fields since the form was shown. The fields must have their current values.
func CheckConflict(v *web.Visit, fields ...Input) error {
	if !slices.ContainsFunc(fields, func(in Input) bool { return IsEdited(v, in.Name) }) {
		return nil
	}
	shown, _ := url.ParseQuery(v.PostForm.Get(shownField)) // keeps the values that are valid
	for _, in := range fields {
		if shown.Has(in.Name) && shown.Get(in.Name) != in.Value && v.FormText(in.Name) != in.Value {
			change := "changed to “" + in.Value + "”"
			if in.Value == "" {
				change = "emptied"
			}
			return web.InvalidInput("Nothing was saved, because the field “%s” has been %s since you opened this page. "+
				"Open the page again, and repeat your change.", in.Label, change)
		}
	}
	return nil
}
