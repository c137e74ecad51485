package ui

import (
	"strings"

	"dormouse/node/internal/front/hazard"
)

// hazardWarning returns the warning about the hazardous commands of the posted field "text", or "".
// A form that shows the warning posts it back in the field "warned".
func (v *visit) hazardWarning(least hazard.Level) string {
	const most = 5 // further ones would hide the form
	warnings := hazard.Warnings(strings.Join(commandLines(v.PostFormValue("text")), "\n"), least)
	if len(warnings) > most {
		return strings.Join(append(hazard.Warnings(shellText(v), hazard.Interrupts), "Many of these commands execute a resource or delete an instance."), " ")
	}
	return strings.Join(warnings, " ")
}

// mustWarn reports whether the posted commands have a warning that the user has not seen yet.
func (v *visit) mustWarn(least hazard.Level) bool {
	warning := v.hazardWarning(least)
	return warning != "" && warning != v.PostFormValue("warned")
}
