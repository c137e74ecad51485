package web

import (
	"maps"
	"net/url"
	"slices"
	"strings"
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
func IsEdited(v *Visit, name string) bool {
	shown, _ := url.ParseQuery(v.PostForm.Get(shownField)) // keeps the values that are valid
	return !shown.Has(name) || strings.TrimSpace(shown.Get(name)) != strings.TrimSpace(v.PostForm.Get(name))
}

// CheckConflict returns an error for the user if they have edited one of some fields that belong together, and somebody
// else has changed one of these fields since the form was shown. The fields must have their current values.
func CheckConflict(v *Visit, fields ...Input) error {
	if !slices.ContainsFunc(fields, func(in Input) bool { return IsEdited(v, in.Name) }) {
		return nil
	}
	shown, _ := url.ParseQuery(v.PostForm.Get(shownField)) // keeps the values that are valid
	for _, in := range fields {
		if shown.Has(in.Name) && shown.Get(in.Name) != in.Value && v.FormText(in.Name) != in.Value {
			if in.Value == "" {
				return Conflict(v, "The field “"+in.Label+"” has been emptied")
			}
			return Conflict(v, "The field “"+in.Label+"” has been changed to “"+OptionLabel(in.Options, in.Value)+"”")
		}
	}
	return nil
}

// Conflict returns the error for a form that is outdated by a change, which is described by the beginning of a
// sentence. The form is shown again with the stored values instead of the user's input.
func Conflict(v *Visit, change string) error {
	v.PostForm.Del("do") // NewChangeForm then takes nothing from the request
	return InvalidInput("%s since you opened this page, either by someone else or because you have already saved "+
		"this form. The form now shows what is stored. Repeat your change if it is still needed.", change)
}

// withNewFields returns the posted value of shownField, with the fields that only its current value has.
func withNewFields(posted, current string) string {
	all, _ := url.ParseQuery(current)   // TrackEdits has encoded it
	before, _ := url.ParseQuery(posted) // keeps the values that are valid
	maps.Copy(all, before)
	return all.Encode()
}
