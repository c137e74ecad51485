package web

import (
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/ui/web/words"
)

// StoringSelection wraps the action of a form that stores the selections in some fields. If the user has entered a selection
// that matches no device, the form either comes back as SuggestGroup describes, or is saved with a warning.
func StoringSelection(save FormAction, fields ...string) FormAction {
	return func(v *Visit) (string, error) {
		var warnings []string
		for _, field := range fields {
			if !selectsNothing(v, field) {
				continue
			}
			err := replaceByGroup(v, field)
			if err != nil {
				return "", err
			}
			warnings = append(warnings, "The selection “"+words.ClipForSentence(v.FormText(field))+"” matches no device at the moment.")
		}
		next, err := save(v)
		if err == nil || v.Secret != "" { // a form that shows a new secret has been saved too
			v.Warnings = append(v.Warnings, warnings...)
		}
		return next, err
	}
}

// SuggestGroup returns an error if the selection that the user has entered in a field matches no device, and its text names a
// group. The form then comes back with that group in the field, so that the same button saves the corrected selection.
func SuggestGroup(v *Visit, field string) error {
	if !selectsNothing(v, field) {
		return nil
	}
	return replaceByGroup(v, field)
}

// selectsNothing reports whether the user has entered a selection that is known to match no device.
func selectsNothing(v *Visit, field string) bool {
	filter := v.FormText(field)
	if filter == "" || filter == platform.AllDevices || !IsEdited(v, field) || WantsCommand(v) {
		return false
	}
	limited, cancel := WithTimeout(v, PageTimeout/2) // the action needs the rest of the time
	defer cancel()
	found, err := findSelected(limited, filter)
	return err == nil && found.Count.Exact && found.Count.Total == 0
}

func replaceByGroup(v *Visit, field string) error {
	filter := v.FormText(field)
	parsed, _ := search.Parse(filter) // a filter that exceeds the limits has no terms
	corrected, name := GroupsFor(v, parsed).correct(filter)
	if corrected == "" {
		return nil
	}
	v.PostForm.Set(field, corrected)
	return InvalidField(field, "Do you mean the group “%s”? Nothing was saved, because “%s” matches no device. "+
		"The field now has the group, so submit the form again to use it.", name, words.ClipForSentence(filter))
}
